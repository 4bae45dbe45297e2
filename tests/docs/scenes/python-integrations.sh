with_clients
sdk_python - <<'END'
from flask import Flask
from vigil.integrations import FlaskAuditMiddleware

app = Flask("shop")
FlaskAuditMiddleware(app)
app.test_client().get("/orders/7", buffered=True)
END
edit 'python -m vigil search category:API' 'sdk_python -m vigil search category:API'
