/** The API of access rules and of the published console. No answer contains a password or its hash. */

export interface AccessRuleRoutes {
  /** Lists the access rules, what stands behind them, and the proxies that have not confirmed that. */
  'GET /access': { out: AccessRuleList };
  /**
   * Creates an access rule, or changes the given parts of it. `notes` warns of a proxy that is not safe for
   * the rule, and of rules that it replaces.
   */
  'POST /access': { body: AccessRuleChange; out: { name: string; notes?: string[] } };
  /** Removes an access rule that nothing uses. */
  'DELETE /access/:name': { out: { removed: string } };
  /** Serves the console read-only under a domain, behind a rule that signs people in. */
  'POST /console': { body: { domain: string; rule: string }; out: { domain: string; rule: string } };
  /** Stops serving the console under its domain. */
  'DELETE /console': { out: { removed: string } };
}

export interface AccessRuleChange {
  name: string;
  /** addresses and CIDR ranges, which replace the present ones */
  allow?: string[];
  /** a new user, or a new password */
  user?: { name: string; password: string };
  removeUsers?: string[];
  /** `SERVICE:PORT[/PATH]`; empty: none */
  ask?: string;
  /** the headers of the answer of `ask` that are passed on to tasks */
  headers?: string[];
  /** names that get this rule; `*.NAME` stands for all names below one */
  domains?: string[];
  /** the paths of `domains` that stay open, which replace the present ones */
  except?: string[];
  removeDomains?: string[];
}

export interface AccessRuleSubject {
  /** the name of a service, or a domain */
  name: string;
  isConsole: boolean;
  /** the rule belongs to the domain, whichever services have it */
  isDomain?: boolean;
  /** the services under such a domain */
  services?: string[];
  rule: string;
  /** the paths that stay open */
  except: string[];
  /** the paths that need the rule; absent if all do */
  only?: string[];
  /**
   * the hosts whose proxies may still serve this name without the rule, or with a former rule, each with its
   * state
   */
  unconfirmed: { host: string; state: string }[];
  /** why the rule admits nobody, or can be got round */
  fault: string | null;
}

export interface AccessRuleList {
  rules: { name: string; allow: string[]; users: string[]; ask: string | null; headers: string[] }[];
  locks: AccessRuleSubject[];
}
