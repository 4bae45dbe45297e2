start_node
use_token
vigil user invite ana --role operator
