start_node
block_with 'id: tries' > tries.yml
block_with 'sshd[7]' > auth.log
block_with 'rule_files' > tries-test.yaml
edit 60303ae2 '$(vigil rules show tries --json | grep -o "\"version\":\"[^\"]*" | head -1 | cut -d\" -f4)'
