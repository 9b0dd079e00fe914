/** The entry point of `warren`. It imports nothing else statically, so that all modules load through the hook. */
import { withFastImports } from './process/source-imports.ts'

// As in RabbitMQ, a closed terminal, Ctrl-Z or a log rotation script neither stops nor suspends the broker.
// Without a listener, SIGUSR1 opens the debugger of Node.js, through which any local user could run code in the node.
for (const signal of ['SIGHUP', 'SIGTSTP', 'SIGUSR1'] as const) process.on(signal, () => undefined)

await withFastImports(async () => {
  const { ADDITIONAL_NODE_FLAG } = await import('./group/group-messages.ts')
  if (process.argv[2] !== ADDITIONAL_NODE_FLAG || process.send === undefined) await import('./command.ts')
  else (await import('./process/run-additional-node.ts')).runAdditionalNode()
})
