/** `warren`: one broker in the foreground. Configuration, data directory, inter-node port, application, signals. */
import { hostname } from 'node:os'
import { FILES, loadConfig, VERSION } from '@warren/config'
import { redact } from '@warren/kernel'
import { homeDirectory } from '@warren/node-files'
import { memoryBytes } from './application/resource-monitor.ts'
import { DETACHED_FLAGS, startDetached } from './process/detach.ts'
import { runNode } from './process/run-node.ts'

const EXIT_SOFTWARE = 70

// As in RabbitMQ: neither a closed terminal, nor Ctrl-Z, nor a script that rotates logs ends or holds up a broker.
for (const signal of ['SIGHUP', 'SIGTSTP'] as const) process.on(signal, () => undefined)

// --help and --version; the log has its own way.
process.stdout.on('error', (error: NodeJS.ErrnoException) => {
  if (error.code === 'EPIPE') return
  console.error(`warren: the output could not be written: ${error.message}`)
  process.exitCode = EXIT_SOFTWARE
})

const argv = process.argv.slice(2).filter((word) => !DETACHED_FLAGS.includes(word))
const isDetached = argv.length < process.argv.length - 2

const loaded = loadConfig({
  argv,
  environment: process.env,
  hostName: hostname(),
  homeDirectory: homeDirectory(),
  workingDirectory: process.cwd(),
  memoryBytes: memoryBytes(),
  ...FILES,
})

if (!loaded.ok) {
  for (const problem of loaded.error.problems) console.error(`warren: ${redact(problem)}`)
  process.exitCode = loaded.error.exitCode
} else if (loaded.value.kind === 'help') {
  console.log(loaded.value.text)
} else if (loaded.value.kind === 'version') {
  console.log(VERSION)
} else if (isDetached) {
  process.exitCode = await startDetached(argv, loaded.value.config.dataDirectory)
} else {
  await runNode(loaded.value.config)
}
