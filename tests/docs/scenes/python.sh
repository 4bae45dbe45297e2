with_clients
block_with 'def register' > shop.py
edit 'python shop.py' 'sdk_python shop.py'
edit 'python -m vigil search user:jane' 'sdk_python -m vigil search user:jane'
