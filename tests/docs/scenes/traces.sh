start_node
before 'vigil token create' use_token
