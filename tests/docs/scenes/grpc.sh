with_clients
real=$CLIENTS/grpcurl/bin/grpcurl
[[ -x $real ]] || { echo 'skipped: scripts/clients could not fetch grpcurl'; exit 0; }
start_node

grpcurl() {
    case ${!#} in
        */Tail) briefly "$real" "$@" ;;
        */Subscribe)
            "$real" "$@" > delivered &
            eventually grep '^}' delivered
            sed 's/"batch": ".*"/"batch": "BATCH"/; \|^}|q' delivered
            ;;
        */Acknowledge) "$real" "${@/BATCH/$(grep '"batch"' delivered | cut -d\" -f4)}" ;;
        *) "$real" "$@" ;;
    esac
}
