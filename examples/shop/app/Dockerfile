FROM python:3.15-slim
WORKDIR /app
COPY requirements.txt .
RUN pip install --no-cache-dir -r requirements.txt
COPY . .
USER nobody
EXPOSE 8000
# On SIGTERM, gunicorn finishes the requests that it has begun.
CMD ["gunicorn", "--bind", "0.0.0.0:8000", "--workers", "2", "--preload", "shop:app"]
