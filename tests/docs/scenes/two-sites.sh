edit 'vigil up --data-dir office' 'stop_node 127.0.0.1:8081; vigil up --data-dir office'
before 'vigil peers --url $OFFICE' 'eventually prints "in step" vigil peers --url $OFFICE'
edit '"shift started"}'\'' | vigil ingest - --url $FACTORY' '"shift started"}'\'' | vigil ingest - --url $FACTORY; eventually prints shift vigil query shift'
before 'vigil peers --url $FACTORY' stop_node
before 'vigil audit verify' 'eventually prints pressure vigil query oil; eventually prints released vigil query order --url $FACTORY'
