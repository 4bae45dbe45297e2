vigil up
printf 'title: Errors\nid: errors\nquery: level:error\ngroup-by: host\nwindow: 1h\nwhen: count > 0\n' > rule.yml
vigil rules import rule.yml --activate
