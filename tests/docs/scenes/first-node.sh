edit 'vigil query refused --limit 1' 'exits 5 vigil query refused --limit 1'
# It ends with 1 for the warning that is shown.
edit 'vigil doctor' 'vigil doctor || (($? == 1))'
before 'vigil query '\''source:shop |' 'eventually prints 20 vigil query "http.response.status_code:502 | stats count()"'

# The node's hints name its address only because the tests give it another port.
start_as_shown() {
    vigil up "$@" > banner 2>&1
    eventually grep 'Add a node' banner
    sed "s| --url $VIGIL_URL||" banner
}
edit 'vigil up' start_as_shown
