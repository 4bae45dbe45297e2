edit INCIDENT '$(vigil alerts | grep "second root" | cut -d" " -f1)'
edit EVENT '$(vigil query process.name:useradd --ids | cut -d" " -f1)'
