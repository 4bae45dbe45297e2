vigil up
printf '{"time":"%s","level":"error","service":"checkout","message":"call to payments at 10.0.0.7 timed out"}\n' "$(date -u +%FT%TZ)" |
    vigil ingest -
