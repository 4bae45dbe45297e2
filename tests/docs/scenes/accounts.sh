start_node
edit 'vigil user setup ada' "vigil user setup ada <<< 'plum tractor window'"
edit 'vigil user recover ada > invitation.secret' \
    "vigil user recover ada > invitation.secret; { cat invitation.secret; echo 'harbour violin gravel'; } | vigil login --invitation"
echo '{"team":"blue","message":"deployed"}' | vigil ingest -
