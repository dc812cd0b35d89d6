/** Loaded into each command that `npm start` runs in the background. It stops the command if `npm start` is killed. */
function stop(): void {
  process.kill(process.pid, 'SIGTERM')
}

// A process that only inherits the options of Node has no channel.
if (process.send !== undefined) {
  if (process.connected) process.once('disconnect', stop).channel?.unref()
  else stop()
}
