with_clients
start_node

grpcurl() {
    local real=$CLIENTS/grpcurl/bin/grpcurl
    # scripts/clients has warned if it could not fetch the program.
    [[ -x $real ]] || return 0
    case ${!#} in
        */Tail) briefly "$real" "$@" ;;
        */Subscribe)
            "$real" "$@" > delivered &
            eventually grep '"batch"' delivered
            ;;
        */Acknowledge) "$real" "${@/BATCH/$(grep '"batch"' delivered | cut -d\" -f4)}" ;;
        *) "$real" "$@" ;;
    esac
}
