with_clients
sdk_python -c 'import vigil; vigil.audit_log(category="AUTH")(lambda: None)()'
edit 'python -m vigil verify'$'\n' 'sdk_python -m vigil verify'$'\n'
