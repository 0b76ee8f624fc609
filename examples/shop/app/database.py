from pathlib import Path

import psycopg2

connection = None


def query(sql, *values):
    """Runs and commits one statement, and returns its rows. Connects again after the connection has broken."""
    global connection
    if connection is None or connection.closed:
        password = Path("/run/secrets/db_password").read_text().strip()
        connection = psycopg2.connect(host="db", user="shop", password=password, connect_timeout=5)
        connection.autocommit = True
    with connection.cursor() as cursor:
        cursor.execute(sql, values)
        return cursor.fetchall() if cursor.description else []
