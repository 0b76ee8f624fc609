"""Takes orders. It acknowledges one only when its file is synced and its row is committed."""
import os
import sys
import time
from pathlib import Path

import psycopg2
from flask import Flask, request

RELEASE = os.environ["RELEASE"]
TOKEN = Path("/run/secrets/token").read_text().strip()
if RELEASE.startswith("crashes"):
    sys.exit("this release cannot start")

app = Flask(__name__)
connection = None


def query(sql, *values):
    """Runs and commits one statement, and returns its rows. Connects again after the connection has broken."""
    global connection
    if connection is None or connection.closed:
        login = dict(host="db", user="shop", password="only-for-tests", connect_timeout=5, tcp_user_timeout=10000)
        fresh = psycopg2.connect(**login)
        fresh.autocommit = True
        fresh.cursor().execute("CREATE TABLE IF NOT EXISTS orders (item text PRIMARY KEY)")
        connection = fresh
    with connection.cursor() as cursor:
        cursor.execute(sql, values)
        return cursor.fetchall()


def sync(path, flags):
    descriptor = os.open(path, flags)
    os.fsync(descriptor)
    os.close(descriptor)


@app.after_request
def sign(answer):
    answer.headers["X-App"] = os.environ["STACK"] + "_app"
    return answer


@app.post("/orders/<item>")
def order(item):
    if RELEASE.startswith("hangs"):
        time.sleep(3600)
    if RELEASE.startswith("fails"):
        return "this release takes no order", 500
    sync(f"/uploads/{item}", os.O_CREAT | os.O_WRONLY)
    sync("/uploads", os.O_RDONLY)
    returning = "current_setting('cluster_name'), pg_postmaster_start_time()::text"
    [(db, started)] = query(f"INSERT INTO orders VALUES (%s) RETURNING {returning}", item)
    return {"db": db, "copy": started, "release": RELEASE}, 201


@app.get("/orders")
def orders():
    rows = [item for (item,) in query("SELECT item FROM orders")]
    return {"rows": rows, "files": os.listdir("/uploads"), "release": RELEASE, "token": TOKEN}
