# Answers one request a line until the input ends. The loader has opened $Requests, unless the SSH
# server forces a command of its own, such as `powershell -Command -`.
if (-not $Requests) { $Requests = [Console]::In }

Send-Line '#la-ready'
while ($null -ne ($line = $Requests.ReadLine())) { Send-Line "#la $(Invoke-Request $line)" }
