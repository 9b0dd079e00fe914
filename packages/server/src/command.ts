/** The `warren` command: loads the configuration and runs one node. */
import { statSync } from 'node:fs'
import { flushCompileCache } from 'node:module'
import { hostname, userInfo } from 'node:os'
import { FILES, loadConfig, VERSION } from '@warren/config'
import { escapeControls, redact } from '@warren/kernel'
import { homeDirectory } from '@warren/node-files'
import { allocatorVariablesFor, enlargeThreadPool, heapFlagsFor, restartWithFlags } from '@warren/platform'
import { memoryBytes, memoryLimitBytes } from './application/resource-monitor.ts'
import { EXIT_UNAVAILABLE } from './node/start-error.ts'
import { DETACHED_FLAGS, startDetached } from './process/detach.ts'
import { becomeServiceUser, findServiceCheck, logWarnings, serviceProblems } from './process/service-check.ts'
import { ServiceFiles } from './process/service-files.ts'
import { usesStreams } from './process/uses-streams.ts'

const EXIT_SOFTWARE = 70

// For the output of --help and --version. The log handles its own errors.
process.stdout.on('error', (error: NodeJS.ErrnoException) => {
  if (error.code === 'EPIPE') return
  console.error(`warren: the output could not be written: ${error.message}`)
  process.exitCode = EXIT_SOFTWARE
})

const argv = process.argv.slice(2).filter((word) => !DETACHED_FLAGS.includes(word))
const isDetached = argv.length < process.argv.length - 2

const service = await enterService()

/** The files that the configuration came from, including those that hold a password or passphrase. */
const readFiles = new Set<string>()
const sources: Parameters<typeof loadConfig>[0] = {
  argv,
  environment: process.env,
  hostName: hostname(),
  homeDirectory: homeDirectory(),
  workingDirectory: process.cwd(),
  memoryBytes: memoryBytes(),
  platform: process.platform,
  ...service?.sources,
  ...FILES,
  readFile(file) {
    const content = FILES.readFile(service?.files.ownPath(file) ?? file)
    if (content.ok) readFiles.add(file)
    return content
  },
  ...(service && { listDirectory: (directory) => FILES.listDirectory(service.files.ownPath(directory)) }),
}
const loaded = loadConfig(sources)

if (!loaded.ok) {
  for (const problem of [...(service?.files.problems ?? []), ...loaded.error.problems])
    console.error(`warren: ${escapeControls(redact(service?.files.shown(problem) ?? problem))}`)
  process.exitCode = loaded.error.exitCode
} else if (loaded.value.kind === 'help') {
  console.log(loaded.value.text)
} else if (loaded.value.kind === 'version') {
  await import('./process/run-node.ts') // Fills the compile cache, and shows that the installation is complete.
  console.log(VERSION)
} else if (loaded.value.check !== undefined) {
  const { checkNode } = await import('./process/check-node.ts')
  // The timers of a node do not keep its process alive. Its ports do, and the check opens none.
  const keepAlive = setInterval(() => undefined, 60_000)
  const { check } = loaded.value
  const config = service?.files.translate(loaded.value.config) ?? loaded.value.config
  const found = service && {
    definitions: service.definitions,
    problems: [...service.files.problems, ...serviceProblems(config, service.unit, readFiles)],
    warnings: logWarnings(config, service.unit),
  }
  const output = {
    log: (line: string) => console.log(service?.files.shown(line) ?? line),
    error: (line: string) => console.error(service?.files.shown(line) ?? line),
  }
  process.exitCode = await checkNode(config, check, output, found)
  clearInterval(keepAlive)
} else if (isDetached) {
  const { config } = loaded.value
  process.exitCode = await startDetached(argv, config.dataDirectory, memoryLimitBytes(config))
} else {
  const { config } = loaded.value
  // Node writes its compile cache only at a normal exit. A process that starts again, crashes or is killed has none.
  flushCompileCache()
  // Configuration that came through a pipe cannot be read a second time.
  if ([...readFiles].every((file) => statSync(file, { throwIfNoEntry: false })?.isFile() === true))
    restartWithFlags(heapFlagsFor(memoryLimitBytes(config)), allocatorVariablesFor(memoryLimitBytes(config)))
  if (usesStreams(config)) enlargeThreadPool()
  // Imported late, so that a process that starts again has not loaded the whole node.
  const { runNode } = await import('./process/run-node.ts')
  flushCompileCache()
  await runNode(config, () => {
    const again = loadConfig(sources)
    return again.ok && again.value.kind === 'config' ? again.value.config : undefined
  })
}

/** For a check of the systemd service, continues as its user, and returns its flags and variables. */
async function enterService() {
  const found = findServiceCheck(argv, process.env)
  if (found === undefined) return undefined
  if (!found.ok) return exit(found.error.message, found.error.exitCode)

  const { name, unit, definitionsPath } = found.value
  await import('./process/check-node.ts') // The service's user may be unable to read a release that was just unpacked.
  const { readFileOrFolder } = await import('./node/load-definitions.ts')
  const definitions = definitionsPath === undefined ? undefined : readFileOrFolder(definitionsPath)
  await Promise.allSettled([definitions]) // The check reports a file that cannot be read.
  const files = new ServiceFiles(unit)
  const changed = becomeServiceUser(unit)
  if (!changed.ok) return exit(changed.error, EXIT_UNAVAILABLE)
  console.log(`Checking ${name} as the user ${unit.user}.`)

  const { homedir: HOME, username: USER } = userInfo()
  const environment = { HOME, USER, LOGNAME: USER, ...unit.environment }
  const { workingDirectory } = unit
  return {
    unit,
    files,
    definitions,
    sources: { argv: found.value.argv, environment, homeDirectory: environment.HOME, workingDirectory },
  }
}

function exit(text: string, exitCode: number): never {
  for (const line of text.split('\n')) console.error(`warren: ${escapeControls(line)}`)
  process.exit(exitCode)
}
