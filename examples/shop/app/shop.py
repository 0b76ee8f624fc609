import socket

from flask import Flask, request
from redis import Redis

from database import query

VERSION = "1"
REPLICA = socket.gethostname()

app = Flask(__name__)
cache = Redis(host="cache", socket_timeout=5)


@app.post("/orders")
def order():
    [(number,)] = query("INSERT INTO orders (item) VALUES (%s) RETURNING id", request.form["item"])
    cache.hincrby("orders", REPLICA)
    return {"order": number, "replica": REPLICA, "version": VERSION}, 201


@app.get("/orders")
def orders():
    return {"orders": dict(query("SELECT id, item FROM orders")), "replica": REPLICA}


@app.get("/health")
def health():
    return "ok\n"


@app.get("/metrics")
def metrics():
    taken = int(cache.hget("orders", REPLICA) or 0)
    return f"# TYPE shop_orders_total counter\nshop_orders_total {taken}\n", {"Content-Type": "text/plain"}
