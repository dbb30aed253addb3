complete -c looksalive -a '(looksalive completion fish -- (commandline -opc) 2>/dev/null)'
