/*
 * The auction of one slot among three hosts, for every order of deliveries, suspicions and power cuts. One process picks
 * any enabled step; when none is left the hosts are at rest, and the promises must hold. A cut link is a delivery that has
 * not come yet. README.md lists what the model leaves out.
 *
 * -D switches: SUSPICIONS CRASHES DEATHS EXPIRIES (bounds), COUNTED WRITES (a bound on writes), GENERATIONS (1 or 2), PAIR (the
 * third host is gone), HELD (host 0 serves), PORT (endpoints are probed), ODD (one host may never become healthy, one
 * endpoint may be unreachable), SINGLY (rows travel one by one), STUCK (one host bids, but never takes the slot), and
 * WITHOUT_... to remove a rule.
 */
#ifndef SUSPICIONS
#define SUSPICIONS 1
#endif
#ifndef CRASHES
#define CRASHES 1
#endif
#ifndef DEATHS
#define DEATHS 0
#endif
#ifndef EXPIRIES
#define EXPIRIES 0
#endif
#ifndef GENERATIONS
#define GENERATIONS 1
#endif
#ifndef WRITES
#define WRITES 20
#endif
#define G GENERATIONS
#define LAST (GENERATIONS - 1)
#define NOBODY 3

/* run states, one more than in the records */
#define RELEASED 0
#define BIDDING 1
#define STARTED 2
#define HEALTHY 3
/* a container */
#define NONE 0
#define RUNS 1
#define SERVES 2
/* state of a host in another host's view */
#define ALIVE 0
#define MASKED 1
#define UNKNOWN 2
/* power */
#define OFF 0
#define ON 1
#define RETURNS 2

/* Not constants, since tcc (0.9.27) folds constants wrongly in long conditions. The only process has the number 0. */
#define YES (_pid == 0)
#define NO (_pid != 0)

mtype = { one, filled, alone, beside, served, original, settles };

typedef Row {
  unsigned phase : 2;
  bit ran;
  /* the host with this copy has let the bid expire; no other host learns of that */
  bit expired;
  unsigned term : 4;
  unsigned boot : 3;
  unsigned seq : 5
};
typedef View {
  Row row[3 * GENERATIONS]
};
typedef Bytes {
  byte host[3]
};

View view[3];
/* state of each host in each view, and the boot id in its host record */
Bytes stand[3];
Bytes boot[3];
/* endpoints that were reached once, which are not probed again */
Bytes reached[3];
byte power[3];
byte spec[3];
byte container[3 * GENERATIONS];
/* for the promises only: the first host took the slot although it held the row of the second, which was serving */
Bytes replaced[3];
byte suspicions = SUSPICIONS;
byte crashes = CRASHES;
byte deaths = DEATHS;
byte expiries = EXPIRIES;
byte stuck = NOBODY;
byte sick = NOBODY;
byte closed = NOBODY;

#define ROW(v, o, g) view[v].row[(o) * G + (g)]
#define OWN(v, g) ROW(v, v, g)
#define CONTAINER(o, g) container[(o) * G + (g)]
#define NEXT(o) (((o) + 1) % 3)
#define THIRD(o) (((o) + 2) % 3)
#define BOOT(o) boot[o].host[o]

#ifdef WITHOUT_BOOT_IDS
#define OF_THIS_LIFE(v, o, g) YES
#else
#define OF_THIS_LIFE(v, o, g) (ROW(v, o, g).boot == boot[v].host[o])
#endif
#define LIVE(v, o, g) (stand[v].host[o] == ALIVE && OF_THIS_LIFE(v, o, g))

#ifdef WITHOUT_RUN_STATE
#define BETTER_RUN(a, b) NO
#define SAME_RUN(a, b) YES
#else
#define BETTER_RUN(a, b) (a.phase > b.phase)
#define SAME_RUN(a, b) (a.phase == b.phase)
#endif
#ifdef WITHOUT_TERM
#define LOWER_TERM(a, b) NO
#define SAME_TERM(a, b) YES
#else
#define LOWER_TERM(a, b) (a.term < b.term)
#define SAME_TERM(a, b) (a.term == b.term)
#endif
/* the order of claims (rule C2); the score is the host's number */
#define OUTRANKS(v, a, b, g) \
  (BETTER_RUN(ROW(v, a, g), ROW(v, b, g)) || (SAME_RUN(ROW(v, a, g), ROW(v, b, g)) && \
   (LOWER_TERM(ROW(v, a, g), ROW(v, b, g)) || (SAME_TERM(ROW(v, a, g), ROW(v, b, g)) && (a) > (b)))))

/* lowest term above every term in which the row's claim ran */
#define TERM_ABOVE(r) ((r.phase >= STARTED || r.ran) -> (r.phase == BIDDING -> r.term : r.term + 1) : 0)
#define MAX(a, b) ((a) > (b) -> (a) : (b))
#ifdef WITHOUT_RAISED_TERM
#define NEXT_TERM(v, g) 0
#else
#define NEXT_TERM(v, g) MAX(TERM_ABOVE(ROW(v, 0, g)), MAX(TERM_ABOVE(ROW(v, 1, g)), TERM_ABOVE(ROW(v, 2, g))))
#endif

/* true if a newer version ran, which voids every bid for an older one */
#if GENERATIONS > 1
#define NEWER_RAN(v, g) \
  (g == 0 && (TERM_ABOVE(ROW(v, 0, 1)) > 0 || TERM_ABOVE(ROW(v, 1, 1)) > 0 || TERM_ABOVE(ROW(v, 2, 1)) > 0))
#else
#define NEWER_RAN(v, g) NO
#endif
/* true for a void bid (rule C5): it never ran, and another claim ran in its term or a later one */
#ifdef WITHOUT_VOIDING
#define IS_VOID(v, o, g) NO
#else
#define IS_VOID(v, o, g) (ROW(v, o, g).phase == BIDDING && !ROW(v, o, g).ran && (NEWER_RAN(v, g) || \
  TERM_ABOVE(ROW(v, NEXT(o), g)) > ROW(v, o, g).term || TERM_ABOVE(ROW(v, THIRD(o), g)) > ROW(v, o, g).term))
#endif

#define IS_RUNNING_IN(v, o, g) (LIVE(v, o, g) && ROW(v, o, g).phase >= STARTED)
#define BEATS_IN(v, o, p, g) (!IS_RUNNING_IN(v, p, g) || OUTRANKS(v, o, p, g))
#define IS_HOLDER_IN(v, o, g) (IS_RUNNING_IN(v, o, g) && BEATS_IN(v, o, NEXT(o), g) && BEATS_IN(v, o, THIRD(o), g))
#define RIVAL_HOLDS(v, g) (IS_HOLDER_IN(v, NEXT(v), g) || IS_HOLDER_IN(v, THIRD(v), g))
#define IS_BLOCKING(v, o, g) (ROW(v, o, g).phase >= STARTED && \
  (stand[v].host[o] == UNKNOWN || ((v) == (o) && !OF_THIS_LIFE(v, o, g))))
#define ARE_BLOCKING(v, g) (IS_BLOCKING(v, 0, g) || IS_BLOCKING(v, 1, g) || IS_BLOCKING(v, 2, g))
#if GENERATIONS > 1
#define IS_BLOCKED(v, g) (ARE_BLOCKING(v, 0) || ARE_BLOCKING(v, 1))
#else
#define IS_BLOCKED(v, g) ARE_BLOCKING(v, g)
#endif
#define IS_HELD(v, g) (IS_RUNNING_IN(v, 0, g) || IS_RUNNING_IN(v, 1, g) || IS_RUNNING_IN(v, 2, g))
#ifdef WITHOUT_RESPECT
#define IS_OPEN(v, g) (!IS_RUNNING_IN(v, v, g) && !IS_BLOCKED(v, g))
#else
#define IS_OPEN(v, g) (!IS_HELD(v, g) && !IS_BLOCKED(v, g))
#endif

/* true for a bid that counts in this view; nobody bids against such a bid */
#define BIDS(v, p, g) (LIVE(v, p, g) && ROW(v, p, g).phase == BIDDING && !ROW(v, p, g).expired && !IS_VOID(v, p, g))
#define BIDS_MORE(v, p, g) (BIDS(v, p, g) && OUTRANKS(v, p, v, g))

/* true if a host that is not heard yet has replaced this claim */
#define MAY_HAVE_TAKEN(v, p, g) (IS_BLOCKING(v, p, g) && ROW(v, p, g).term > OWN(v, g).term)
#define IS_TAKEN_OVER(v, g) (MAY_HAVE_TAKEN(v, NEXT(v), g) || MAY_HAVE_TAKEN(v, THIRD(v), g))

#ifdef PORT
#define NOTE_REACHED(v, o) reached[v].host[o] = 1
#define ANSWERS(o, g) (power[o] == ON && CONTAINER(o, g) != NONE && closed != (o))
#else
#define NOTE_REACHED(v, o) skip
#define ANSWERS(o, g) YES
#endif
#ifdef WITHOUT_REACHING
#define IS_REACHED(v, o, g) YES
#else
#define IS_REACHED(v, o, g) (reached[v].host[o] || ANSWERS(o, g))
#endif
#ifdef WITHOUT_HEALTH
#define IS_TRUSTED(v, o, g) YES
#else
#define IS_TRUSTED(v, o, g) (ROW(v, o, g).phase == HEALTHY)
#endif

/* true if no news of the other host is on the way */
#define IS_INFORMED(v, o, g) (power[o] == ON && boot[v].host[o] == BOOT(o) && ROW(v, o, g).seq == OWN(o, g).seq)

#define PROMISE(name, holds) \
  if :: holds :: else -> printf("BROKEN %e\n", name); assert(NO) fi

/*
 * Keeps sequence numbers small: only the order of the three copies of a row matters, and higher numbers would make many
 * states of one. With COUNTED they grow, for the promise that no host writes for ever.
 */
#ifdef COUNTED
#define RANK(o, g) skip
#define WRITE(v, g) OWN(v, g).seq = OWN(v, g).seq + 1; PROMISE(settles, OWN(v, g).seq < WRITES)
#else
#define SEQ(v, o, g) ROW(v, o, g).seq
#define RANK(o, g) \
  if \
  :: SEQ(NEXT(o), o, g) == SEQ(THIRD(o), o, g) -> \
    SEQ(o, o, g) = (SEQ(o, o, g) > SEQ(NEXT(o), o, g) -> 1 : 0); SEQ(NEXT(o), o, g) = 0; SEQ(THIRD(o), o, g) = 0 \
  :: SEQ(NEXT(o), o, g) > SEQ(THIRD(o), o, g) -> \
    SEQ(o, o, g) = (SEQ(o, o, g) > SEQ(NEXT(o), o, g) -> 2 : 1); SEQ(NEXT(o), o, g) = 1; SEQ(THIRD(o), o, g) = 0 \
  :: else -> \
    SEQ(o, o, g) = (SEQ(o, o, g) > SEQ(THIRD(o), o, g) -> 2 : 1); SEQ(THIRD(o), o, g) = 1; SEQ(NEXT(o), o, g) = 0 \
  fi
#define WRITE(v, g) OWN(v, g).seq = OWN(v, g).seq + 1; RANK(v, g); PROMISE(settles, OWN(v, g).term < 15)
#endif
/* Resets the term of a released claim that never ran. It has no meaning, and would make several states of one. */
#define RELEASE(v, g) OWN(v, g).phase = RELEASED; OWN(v, g).boot = 0; WRITE(v, g); \
  if :: !OWN(v, g).ran -> OWN(v, g).term = 0 :: else fi
#define FORGET_REPLACED(v) \
  replaced[v].host[NEXT(v)] = 0; replaced[v].host[THIRD(v)] = 0; replaced[NEXT(v)].host[v] = 0; replaced[THIRD(v)].host[v] = 0
#ifdef WITHOUT_STOPPING
#define STOP(v, g) skip
#else
#define STOP(v, g) CONTAINER(v, g) = NONE; FORGET_REPLACED(v)
#endif

#define KNOWS_HOLDER(v, o, g) (stand[v].host[o] == ALIVE && IS_INFORMED(v, o, g) && OWN(o, g).phase >= STARTED && \
  CONTAINER(o, g) != NONE)
#define KNOWS_SERVING(v, o, g) (KNOWS_HOLDER(v, o, g) && OWN(o, g).phase == HEALTHY)
#define ALONE_AS_IT_KNOWS(v, g) (!KNOWS_HOLDER(v, NEXT(v), g) && !KNOWS_HOLDER(v, THIRD(v), g))
#ifdef WITHOUT_KEPT_ROWS
/* Rows are forgotten without this rule. Assume that every host knew them at first. */
#define KNEW_SERVING(v, o, g) YES
#else
#define KNEW_SERVING(v, o, g) (ROW(v, o, g).phase == HEALTHY && ROW(v, o, g).seq == OWN(o, g).seq)
#endif
#define NOTE_REPLACED(v, o, g) \
  replaced[v].host[o] = (power[o] == ON && CONTAINER(o, g) == SERVES && KNEW_SERVING(v, o, g))

/* The core's work in the same step as the news: it drops void bids, and releases claims that lost before they started. */
#define DROP_VOID(v, o, g) \
  if :: IS_VOID(v, o, g) -> ROW(v, o, g).phase = RELEASED; ROW(v, o, g).term = 0; ROW(v, o, g).boot = 0; \
    ROW(v, o, g).expired = 0 :: else fi
#define LOSES(v, g) (RIVAL_HOLDS(v, g) || spec[v] > g)
#define SETTLE(v, g) \
  DROP_VOID(v, 0, g); DROP_VOID(v, 1, g); DROP_VOID(v, 2, g); \
  if \
  :: power[v] == ON && OWN(v, g).phase == BIDDING && IS_MEANT(v, g) && LOSES(v, g) -> RELEASE(v, g) \
  :: power[v] == ON && MAY_WAIT(v) && OWN(v, g).phase == STARTED && CONTAINER(v, g) == NONE && IS_MEANT(v, g) && LOSES(v, g) -> \
    RELEASE(v, g); FORGET_REPLACED(v) \
  :: else \
  fi

#if GENERATIONS > 1
#define SETTLE_ALL(v) SETTLE(v, 0); SETTLE(v, 1)
#else
#define SETTLE_ALL(v) SETTLE(v, 0)
#endif

/* Steps of one host with its own claims. */
#define CLAIM(v, g) \
  :: d_step { power[v] == ON && spec[v] == g && OWN(v, g).phase == RELEASED && !NEWER_RAN(v, g) && CONTAINER(v, g) == NONE && IS_OPEN(v, g) && !BIDS(v, NEXT(v), g) && !BIDS(v, THIRD(v), g) -> \
       printf("STEP bid %d\n", v); \
       OWN(v, g).term = NEXT_TERM(v, g); OWN(v, g).phase = BIDDING; OWN(v, g).boot = BOOT(v); WRITE(v, g) } \
  :: d_step { power[v] == ON && spec[v] == g && OWN(v, g).phase == BIDDING && OF_THIS_LIFE(v, v, g) && IS_OPEN(v, g) && \
       stuck != (v) && IS_CURRENT_BID(v, g) && !BIDS_MORE(v, NEXT(v), g) && !BIDS_MORE(v, THIRD(v), g) -> \
       printf("STEP take %d\n", v); \
       NOTE_REPLACED(v, NEXT(v), g); NOTE_REPLACED(v, THIRD(v), g); \
       PROMISE(alone, ALONE_AS_IT_KNOWS(v, g)); \
       OWN(v, g).phase = STARTED; OWN(v, g).ran = 1; WRITE(v, g) } \
  :: d_step { power[v] == ON && OWN(v, g).phase == BIDDING && !OF_THIS_LIFE(v, v, g) -> \
       printf("STEP withdraw %d\n", v); RELEASE(v, g) } \
  RENEWED(v, g) \
  EXPIRE(v, NEXT(v), g) \
  EXPIRE(v, THIRD(v), g) \
  WAITING(v, g) \
  :: d_step { power[v] == ON && spec[v] == g && OWN(v, g).phase == STARTED && CONTAINER(v, g) == NONE && \
       IS_MEANT(v, g) && !RIVAL_HOLDS(v, g) -> \
       printf("STEP start %d\n", v); \
       PROMISE(beside, !KNOWS_SERVING(v, NEXT(v), g) && !KNOWS_SERVING(v, THIRD(v), g)); \
       CONTAINER(v, g) = RUNS } \
  :: d_step { power[v] == ON && CONTAINER(v, g) == RUNS && OWN(v, g).phase == STARTED && sick != (v) -> \
       printf("STEP healthy %d\n", v); CONTAINER(v, g) = SERVES; OWN(v, g).phase = HEALTHY; WRITE(v, g) } \
  YIELD(v, NEXT(v), g) \
  YIELD(v, THIRD(v), g) \
  RESUME(v, g) \
  :: d_step { deaths > 0 && power[v] == ON && CONTAINER(v, g) != NONE && OWN(v, g).phase >= STARTED -> \
       printf("STEP die %d\n", v); deaths--; \
       CONTAINER(v, g) = NONE; FORGET_REPLACED(v); OWN(v, g).phase = STARTED; WRITE(v, g) }

/* The bid of a stuck host expires sooner or later. That of a host which is only slow may expire too, EXPIRIES times in all. */
#if defined(WITHOUT_EXPIRY) || (EXPIRIES == 0 && !defined(STUCK))
#define EXPIRE(v, o, g)
#else
#define EXPIRE(v, o, g) \
  :: d_step { (stuck == (o) || expiries > 0) && power[v] == ON && spec[v] == g && IS_OPEN(v, g) && BIDS(v, o, g) -> \
       printf("STEP expire %d %d\n", v, o); ROW(v, o, g).expired = 1; \
       if :: stuck != (o) -> expiries-- :: else fi }
#endif

#ifdef WITHOUT_RENEWED_BIDS
#define IS_CURRENT_BID(v, g) YES
#define RENEWED(v, g)
#else
/* A bid of a host whose claim ran before is never void. It bids again when it hears of a masked row of the same term. */
#define IS_CURRENT_BID(v, g) (OWN(v, g).term >= NEXT_TERM(v, g))
#define RENEWED(v, g) \
  :: d_step { power[v] == ON && spec[v] == g && OWN(v, g).phase == BIDDING && OF_THIS_LIFE(v, v, g) && IS_OPEN(v, g) && \
       !IS_CURRENT_BID(v, g) && !BIDS_MORE(v, NEXT(v), g) && !BIDS_MORE(v, THIRD(v), g) -> \
       printf("STEP bid %d\n", v); OWN(v, g).term = NEXT_TERM(v, g); WRITE(v, g) }
#endif

/* After the end of a container its host looks at rivals only when the pause before the restart is over. */
#if DEATHS > 0
#define MAY_WAIT(v) NO
#define WAITING(v, g) \
  :: d_step { power[v] == ON && OWN(v, g).phase == STARTED && CONTAINER(v, g) == NONE && IS_MEANT(v, g) && \
       LOSES(v, g) -> printf("STEP withdraw %d\n", v); RELEASE(v, g); FORGET_REPLACED(v) }
#else
#define MAY_WAIT(v) YES
#define WAITING(v, g)
#endif

/* true if the claim is of the present boot; without boot ids the host cannot know */
#define IS_MEANT(v, g) OF_THIS_LIFE(v, v, g)

#define YIELD(v, o, g) \
  :: d_step { power[v] == ON && spec[v] == g && OWN(v, g).phase >= STARTED && CONTAINER(v, g) != NONE && \
       OF_THIS_LIFE(v, v, g) && IS_HOLDER_IN(v, o, g) && IS_TRUSTED(v, o, g) && IS_REACHED(v, o, g) -> \
       printf("STEP yield %d %d\n", v, o); \
       PROMISE(served, !IS_INFORMED(v, o, g) || (CONTAINER(o, g) == SERVES && closed != (o))); \
       PROMISE(original, OWN(v, g).phase != HEALTHY || !replaced[o].host[v] || ROW(v, o, g).term != OWN(o, g).term); \
       NOTE_REACHED(v, o); STOP(v, g); RELEASE(v, g) }

#ifdef WITHOUT_BOOT_IDS
/* The host finds its container gone, and starts it again as after any failure. */
#define RESUME(v, g) \
  :: d_step { power[v] == ON && OWN(v, g).phase == HEALTHY && CONTAINER(v, g) == NONE -> \
       printf("STEP resume %d\n", v); OWN(v, g).phase = STARTED; WRITE(v, g) }
#else
#define RESUME(v, g) \
  :: d_step { power[v] == ON && OWN(v, g).phase >= STARTED && !OF_THIS_LIFE(v, v, g) && \
       (RIVAL_HOLDS(v, g) || spec[v] > g) -> \
       printf("STEP withdraw %d\n", v); RELEASE(v, g) } \
  :: d_step { power[v] == ON && OWN(v, g).phase >= STARTED && !OF_THIS_LIFE(v, v, g) && spec[v] == g && \
       !RIVAL_HOLDS(v, g) && !IS_TAKEN_OVER(v, g) -> \
       printf("STEP resume %d\n", v); OWN(v, g).phase = STARTED; OWN(v, g).boot = BOOT(v); WRITE(v, g) }
#endif

/* The old version ends when a newer one serves. */
#define SUCCEEDS(v, o) (IS_HOLDER_IN(v, o, 1) && ROW(v, o, 1).phase == HEALTHY)
#define OUTDATED(v) \
  :: d_step { power[v] == ON && spec[v] == 1 && OWN(v, 0).phase >= STARTED && CONTAINER(v, 0) != NONE && \
       (SUCCEEDS(v, 0) || SUCCEEDS(v, 1) || SUCCEEDS(v, 2)) -> \
       printf("STEP outdated %d\n", v); STOP(v, 0); RELEASE(v, 0) }

/* Steps in which one host learns of another. */
#ifdef WITHOUT_KEPT_ROWS
#define DROP_ROWS(v, o) ROW(v, o, 0).phase = 0; ROW(v, o, 0).ran = 0; ROW(v, o, 0).term = 0; ROW(v, o, 0).seq = 0
#else
#define DROP_ROWS(v, o) skip
#endif
#define COPY(v, w, o, g) \
  ROW(v, o, g).phase = ROW(w, o, g).phase; ROW(v, o, g).ran = ROW(w, o, g).ran; ROW(v, o, g).term = ROW(w, o, g).term; \
  ROW(v, o, g).boot = ROW(w, o, g).boot; ROW(v, o, g).seq = ROW(w, o, g).seq; ROW(v, o, g).expired = 0; RANK(o, g)
#define HAS_NEWS(v, w, o, g) (power[w] == ON && stand[v].host[w] == ALIVE && ROW(w, o, g).seq > ROW(v, o, g).seq)
#define TAKE_NEWS(v, w, o, g) if :: HAS_NEWS(v, w, o, g) -> COPY(v, w, o, g) :: else fi; TAKE_HOST(v, w, o)
/* A host's own record travels with its claims, or earlier. */
#define TAKE_HOST(v, w, o) \
  if \
  :: power[w] == ON && stand[v].host[w] == ALIVE && boot[w].host[o] > boot[v].host[o] -> boot[v].host[o] = boot[w].host[o] \
  :: else \
  fi
#ifdef SINGLY
/* Delivers each row alone, from its writer or from another host that has it. */
#define DELIVER(v, w, o, g) \
  :: d_step { power[v] == ON && HAS_NEWS(v, w, o, g) -> printf("STEP deliver %d %d\n", v, o); COPY(v, w, o, g) }
#define ROWS_TO(v, g) \
  DELIVER(v, NEXT(v), NEXT(v), g) DELIVER(v, THIRD(v), THIRD(v), g) \
  DELIVER(v, NEXT(v), THIRD(v), g) DELIVER(v, THIRD(v), NEXT(v), g)
#else
/* Delivers all rows of live hosts together. */
#define ROWS_TO(v, g) \
  :: d_step { power[v] == ON && (HAS_NEWS(v, NEXT(v), NEXT(v), g) || HAS_NEWS(v, THIRD(v), THIRD(v), g) || \
       HAS_NEWS(v, NEXT(v), THIRD(v), g) || HAS_NEWS(v, THIRD(v), NEXT(v), g)) -> \
       printf("STEP deliver %d\n", v); \
       TAKE_NEWS(v, NEXT(v), NEXT(v), g); TAKE_NEWS(v, THIRD(v), THIRD(v), g); \
       TAKE_NEWS(v, NEXT(v), THIRD(v), g); TAKE_NEWS(v, THIRD(v), NEXT(v), g) }
#endif
#define HEAR(v, o) \
  :: d_step { power[v] == ON && power[o] == ON && (stand[v].host[o] != ALIVE || boot[v].host[o] != BOOT(o)) -> \
       printf("STEP hear %d %d\n", v, o); stand[v].host[o] = ALIVE; boot[v].host[o] = BOOT(o) } \
  :: d_step { power[v] == ON && power[o] != ON && stand[v].host[o] != MASKED -> \
       printf("STEP mask %d %d\n", v, o); stand[v].host[o] = MASKED; DROP_ROWS(v, o) } \
  :: d_step { suspicions > 0 && power[v] == ON && power[o] == ON && stand[v].host[o] != MASKED -> \
       printf("STEP suspect %d %d\n", v, o); suspicions--; stand[v].host[o] = MASKED; DROP_ROWS(v, o) }
#define LEARN(v, w) \
  :: d_step { power[v] == ON && power[w] == ON && spec[v] < spec[w] -> \
       printf("STEP learn %d %d\n", v, w); spec[v] = spec[w] }

#define END_CONTAINERS(v) CONTAINER(v, 0) = NONE; CONTAINER(v, LAST) = NONE; FORGET_REPLACED(v)
#define FORGET_EXPIRED(v, g) ROW(v, NEXT(v), g).expired = 0; ROW(v, THIRD(v), g).expired = 0
#define FORGET_VIEW(v) \
  FORGET_EXPIRED(v, 0); FORGET_EXPIRED(v, LAST); \
  stand[v].host[NEXT(v)] = UNKNOWN; stand[v].host[THIRD(v)] = UNKNOWN; \
  reached[v].host[NEXT(v)] = 0; reached[v].host[THIRD(v)] = 0
/* Forgets the rows of a host that is gone for good, since no host will ask for them. */
#define FORGET_ROW(v, o, g) \
  ROW(v, o, g).phase = 0; ROW(v, o, g).ran = 0; ROW(v, o, g).term = 0; ROW(v, o, g).boot = 0; ROW(v, o, g).seq = 0; \
  RANK(o, g)
#define FORGET_ROWS(v, g) FORGET_ROW(v, 0, g); FORGET_ROW(v, 1, g); FORGET_ROW(v, 2, g)
#define FORGET_ALL(v) \
  FORGET_VIEW(v); FORGET_ROWS(v, 0); FORGET_ROWS(v, LAST); \
  boot[v].host[0] = 0; boot[v].host[1] = 0; boot[v].host[2] = 0; spec[v] = 0
#define FAULT(v) \
  :: d_step { crashes > 0 && power[v] == ON -> \
       printf("STEP crash %d\n", v); crashes--; power[v] = RETURNS; END_CONTAINERS(v); FORGET_VIEW(v) } \
  :: d_step { crashes > 0 && power[v] == ON -> \
       printf("STEP crash %d\n", v); crashes--; power[v] = OFF; END_CONTAINERS(v); FORGET_ALL(v) } \
  :: d_step { power[v] == RETURNS -> \
       printf("STEP boot %d\n", v); power[v] = ON; BOOT(v) = BOOT(v) + 1 }
#define DEPLOY(v) \
  :: d_step { power[v] == ON && spec[0] == 0 && spec[1] == 0 && spec[2] == 0 -> printf("STEP deploy %d\n", v); spec[v] = 1 }

#define HOST(v) \
  CLAIM(v, 0) \
  HEAR(v, NEXT(v)) HEAR(v, THIRD(v)) \
  FAULT(v)
#define VERSIONS(v) \
  CLAIM(v, 1) OUTDATED(v) ROWS_TO(v, 1) LEARN(v, NEXT(v)) LEARN(v, THIRD(v)) DEPLOY(v)

#define RUNNING(o, g) (CONTAINER(o, g) != NONE -> 1 : 0)
#if GENERATIONS > 1
#define ALL_RUNNING(o) (RUNNING(o, 0) + RUNNING(o, 1))
#else
#define ALL_RUNNING(o) RUNNING(o, 0)
#endif

#define CAN_TAKE(v) (power[v] == ON && stuck != (v))
#define HOLDS_AT(v) ROW(v, 0, 0).phase = HEALTHY; ROW(v, 0, 0).ran = 1; ROW(v, 0, 0).seq = 1

active proctype hosts() {
  d_step {
    power[0] = ON; power[1] = ON; power[2] = ON;
  }
#ifdef PAIR
  d_step {
    power[2] = OFF; stand[0].host[2] = MASKED; stand[1].host[2] = MASKED
  }
#endif
#ifdef HELD
  d_step {
    HOLDS_AT(0); HOLDS_AT(1); HOLDS_AT(2);
    CONTAINER(0, 0) = SERVES
  }
#endif
#ifdef ODD
  if :: sick = 0 :: sick = 1 :: sick = 2 :: skip fi;
  if :: closed = 0 :: closed = 1 :: closed = 2 :: skip fi;
#endif
#ifdef STUCK
  if :: stuck = 0 :: stuck = 1 :: stuck = 2 fi;
#endif
  do
  :: atomic {
    if
    HOST(0) HOST(1) HOST(2)
    ROWS_TO(0, 0) ROWS_TO(1, 0) ROWS_TO(2, 0)
#if GENERATIONS > 1
    VERSIONS(0) VERSIONS(1) VERSIONS(2)
#endif
    :: d_step { suspicions + crashes + deaths + expiries > 0 ->
         printf("STEP calm\n"); suspicions = 0; crashes = 0; deaths = 0; expiries = 0 }
    :: else -> break
    fi;
    d_step { SETTLE_ALL(0); SETTLE_ALL(1); SETTLE_ALL(2) }
  }
  od;
  printf("STEP rest\n");
  /* At rest. `one` is not checked with an unreachable endpoint: no host yields to it, and other rules deal with it. */
  PROMISE(one, closed < NOBODY || ALL_RUNNING(0) + ALL_RUNNING(1) + ALL_RUNNING(2) <= 1);
  PROMISE(filled, (!CAN_TAKE(0) && !CAN_TAKE(1) && !CAN_TAKE(2)) || \
    RUNNING(0, spec[0]) + RUNNING(1, spec[1]) + RUNNING(2, spec[2]) >= 1)
}
