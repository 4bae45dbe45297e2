# The page searches the trace that traces.md sends.
vigil up
start=$(date +%s) trace=5b8efff798038103d269b633813fc60c
curl "$VIGIL_URL/v1/traces" -H 'Content-Type: application/json' -d @- <<END
{"resourceSpans": [
  {"resource": {"attributes": [{"key": "service.name", "value": {"stringValue": "shop"}}]},
   "scopeSpans": [{"spans": [{"traceId": "$trace", "spanId": "0000000000000001", "name": "POST /checkout",
     "startTimeUnixNano": "${start}000000000", "endTimeUnixNano": "${start}240000000"}]}]},
  {"resource": {"attributes": [{"key": "service.name", "value": {"stringValue": "payments"}}]},
   "scopeSpans": [{"spans": [{"traceId": "$trace", "spanId": "0000000000000002", "parentSpanId": "0000000000000001", "name": "Charge",
     "startTimeUnixNano": "${start}040000000", "endTimeUnixNano": "${start}200000000",
     "status": {"code": 2, "message": "card declined"}}]}]}]}
END
