/** Runs one node as a process: from the configuration to a running node, and from a signal to the exit. */

import { execFile } from 'node:child_process'
import { existsSync, mkdirSync } from 'node:fs'
import { isIP } from 'node:net'
import { join } from 'node:path'
import { type Config, readOrCreateCookie, useCookie, VERSION } from '@warren/config'
import { storeIgnoredSettings } from '@warren/config/service'
import { errorMessage, escapeControls, type Log, nodeHost, type Result } from '@warren/kernel'
import {
  type DirectoryLock,
  directoryLockErrorText,
  findRabbitmqData,
  findRegisteredNode,
  lockDirectory,
  type RegisteredNode,
  type Registration,
  registerNode,
  startOf,
} from '@warren/node-files'
import {
  diskAdvice,
  errorWithAdvice,
  flushLogFiles,
  GrowthAllowance,
  IdleCollection,
  type InterNodeCertificate,
  inlineMore,
  LogControl,
  LoopMonitor,
  limitYoungGeneration,
  NodeDisk,
  NodeNames,
  openLog,
  StartReserve,
  watchInterNodeCertificate,
  withPath,
} from '@warren/platform'
import type { TlsFiles } from '@warren/rpc'
import { logScarceMemory, memoryLimitBytes } from '../application/resource-monitor.ts'
import { Supervisor } from '../group/supervisor.ts'
import { IDENTITY_FILE } from '../lifecycle/identity-file.ts'
import { removals } from '../lifecycle/removal/data-removal.ts'
import { applyDetach } from '../membership/detach.ts'
import { applyRename, renameWithMachine } from '../membership/rename.ts'
import { type OpenNode, openNode } from '../node/open-node.ts'
import { EXIT_CONFIG, EXIT_UNAVAILABLE, StartError, startRefusalText } from '../node/start-error.ts'
import { reportReachable } from './detach.ts'
import { openEpmdPort } from './epmd-port.ts'
import { writePidFile } from './pid-file.ts'

/** A stop that takes longer is aborted. Everything confirmed is on disk already. */
const STOP_MS = 60_000
const READY_POLL_MS = 60_000
const RESERVE_REFILL_MS = 60_000

/** A running node with another name holds the data directory. */
class VolumeInUseError extends StartError {}

/**
 * Runs until a signal or `ctl stop`; a node that cannot start says why in one line and sets the exit code.
 * `reload` reads the configuration again, and returns undefined if it has become invalid.
 */
export async function runNode(config: Config, reload: () => Config | undefined): Promise<void> {
  const names = new NodeNames()
  const logControl = new LogControl()
  const log = openLog({
    names,
    control: logControl,
    outputs: config.logOutputs,
    scopeLevels: config.scopeLevels,
    base: { node: config.nodeName },
  })
  // Node would write warnings to standard error, which blocks if its reader stalls.
  process.removeAllListeners('warning').on('warning', ({ message }) => log.warn('Node.js warning', { reason: message }))
  try {
    await start(config, log, names, logControl).catch((error: unknown) => {
      if (!(error instanceof VolumeInUseError) || config.sharedVolumeDirectory === undefined) throw error
      // Once this directory exists, the node and ctl choose it, together with the files that depend on it.
      mkdirSync(config.sharedVolumeDirectory, { recursive: true, mode: 0o700 })
      log.info('another node runs in this volume: using a separate data directory')
      return start(reload() ?? config, log, names, logControl)
    })
  } catch (error) {
    if (!Error.isError(error)) throw error
    flushLogFiles()
    for (const line of errorWithAdvice(error).split('\n')) console.error(`warren: ${escapeControls(line)}`)
    process.exit(error instanceof StartError ? error.exitCode : EXIT_UNAVAILABLE)
  }
}

async function start(config: Config, log: Log, names: NodeNames, logControl: LogControl): Promise<void> {
  tuneRuntime(config)
  checkRabbitmqData(config, log)
  checkFormation(config)
  const cookie = cookieOf(config, log)
  if (!cookie.ok) throw new StartError(cookie.error, EXIT_CONFIG)
  const tls = watchTls(config, log)?.identity // The files are watched until the process ends.
  const reserve = new StartReserve(config.dataDirectory)
  const lock = await takeDirectory(config, reserve)
  if (config.pidFile !== undefined)
    writePidFile(config.pidFile, { dataDirectory: config.dataDirectory, keepsFile: config.keepsPidFile, log })
  const disk = await openDisk(config, log, reserve)
  await recordUpgrade(config, log)
  await updateIdentity(config, disk, cookie.value, log)
  logStart(config, log)
  const group = { config, disk, log, logControl, node: () => node, onSignal: () => void end(0) }
  const node: OpenNode = await openNode({
    additionalNodes: new Supervisor(group), // Even a single node can find former nodes of its group in the metadata.
    config,
    disk,
    cookie: cookie.value,
    tls,
    log,
    logControl,
    names,
    loopMonitor: new LoopMonitor(log),
    ...removals(disk),
    onEnd: (exitCode) => void end(exitCode),
  })
  const registration = await register(config, node.clusterPort, log)

  let isEnding = false
  const end = async (exitCode: number): Promise<void> => {
    if (isEnding) return
    isEnding = true
    setTimeout(() => process.exit(1), STOP_MS).unref()
    // After a failed disk nothing more may be written or confirmed.
    if (exitCode === 0) await node.runtime.stopApp()
    await registration.close()
    await node.close()
    await lock.release()
    log.info('warren stopped', { exitCode })
    process.exit(exitCode)
  }
  for (const signal of ['SIGTERM', 'SIGINT'] as const) {
    process.on(signal, () => {
      log.info('stopping on a signal', { signal })
      void end(0)
    })
  }
  watchProcess(node, log)
  openEpmdPort(config, log)
  reportReachable()
  const started = await node.start()
  if (isEnding) return
  if (started.ok || started.error.kind === 'stopped') {
    // After `stop_app` or `force_boot` has interrupted the first start, a later one makes the node ready.
    while (node.runtime.appState !== 'running') await node.runtime.awaitRunning(READY_POLL_MS)
    notifySystemdReady(log)
    return
  }
  const text = startRefusalText(started.error, config.nodeName)
  await registration.close()
  await lock.release()
  throw new StartError(text, EXIT_UNAVAILABLE)
}

/** SERVICE-2. This precedes the first write of the identity. Without the file, the next start decides again. */
async function recordUpgrade({ ignoredSettings }: Config, log: Log): Promise<void> {
  if (ignoredSettings === undefined) return
  await storeIgnoredSettings(ignoredSettings).catch((error: unknown) =>
    log.warn('list of ignored settings not written', { path: ignoredSettings.file, reason: errorMessage(error) }),
  )
}

async function updateIdentity(config: Config, disk: NodeDisk, cookie: Uint8Array, log: Log): Promise<void> {
  const detached = await applyDetach(config, disk, cookie, log)
  if (!detached.ok) throw new StartError(detached.error, EXIT_CONFIG)
  await applyRename(config.dataDirectory, disk, config.nodeName, log)
  await renameWithMachine(disk, config.nodeName, log, config.isNodeNamed)
}

export function tuneRuntime(config: Config): void {
  limitYoungGeneration()
  inlineMore()
  // A small buffer that lives long keeps its whole pool alive, and is charged only for its length. The default is 64 KiB.
  Buffer.poolSize = 8 * 1024
  // Node compiles patterns in the first call and optimises them in the second, for 10 ms. Later that would delay
  // heartbeats.
  for (let i = 0; i < 2; i += 1) isIP(nodeHost(config.nodeName))
}

export async function openDisk(config: Config, log: Log, reserve: StartReserve): Promise<NodeDisk> {
  const disk = await NodeDisk.open(config.dataDirectory, log, reserve)
  await reserve.refill()
  setInterval(() => void reserve.refill(), RESERVE_REFILL_MS).unref()
  return disk
}

/** Ends the process after a bug, and manages its heap. */
export function watchProcess(node: OpenNode, log: Log): void {
  for (const event of ['uncaughtException', 'unhandledRejection']) process.on(event, (error) => crash(log, error))
  new GrowthAllowance(() => memoryLimitBytes(node.runtime.settings))
  new IdleCollection()
}

/** Throws a StartError if a new node would start empty beside RabbitMQ's data, unless the operator allows that. */
export function checkRabbitmqData(config: Config, log: Log): void {
  const directories = findRabbitmqData(config.dataDirectory, config.rabbitmqDirectories)
  if (directories.length === 0) return
  if (config.ignoresRabbitmqData) {
    log.warn("starting empty beside RabbitMQ's data, which only RabbitMQ and 'ctl migrate' can transfer", {
      directories,
    })
    return
  }
  const lines = [
    `${directories.join(', ')} contains RabbitMQ's data, which Warren cannot read. The node would start without its users, queues and messages.`,
    `To transfer them, run RabbitMQ with that data, start Warren with another volume or data directory, and use "ctl migrate".`,
    "To start empty, set WARREN_IGNORE_RABBITMQ_DATA=true. RabbitMQ's files then stay unchanged.",
  ]
  throw new StartError(lines.join('\n'), EXIT_CONFIG)
}

/** This precedes the first write, because the volume of a deployment for another image may not be writable either. */
function checkFormation({ formation, formationRefusal, dataDirectory }: Config): void {
  if (formation !== undefined || formationRefusal === undefined) return
  if (!existsSync(join(dataDirectory, IDENTITY_FILE))) throw new StartError(formationRefusal, EXIT_CONFIG)
}

function cookieOf(
  { cookie, cookieFile: file, isCookieFileNamed: isFileNamed }: Config,
  log: Log,
): Result<Buffer, string> {
  if (cookie === undefined) return readOrCreateCookie(file)
  return useCookie({ cookie, file, isFileNamed }, (reason) => {
    log.warn('ctl needs RABBITMQ_ERLANG_COOKIE as well', { reason })
  })
}

function logStart(config: Config, log: Log): void {
  const { pid, version } = process
  log.info('warren starts', { version: VERSION, data: config.dataDirectory, process: pid, runtime: version })
  if (config.motd) log.info('message of the day', { message: config.motd })
  for (const what of config.warnings) log.warn('configuration warning', { what })
  logScarceMemory(config, log)
}

export async function takeDirectory(config: Config, reserve: StartReserve): Promise<DirectoryLock> {
  try {
    mkdirSync(config.dataDirectory, { recursive: true, mode: 0o700 })
  } catch (error) {
    const exitCode = diskAdvice(error) === undefined ? EXIT_CONFIG : EXIT_UNAVAILABLE
    throw new StartError(`the data directory cannot be created: ${errorWithAdvice(error)}`, exitCode)
  }
  const lock = await reserve
    .cover(() => lockDirectory(config.dataDirectory, config.nodeName))
    .catch((error: unknown) => {
      throw withPath(config.dataDirectory, error)
    })
  if (!lock.ok) {
    const { error } = lock
    const text = directoryLockErrorText(error)
    if (error.kind !== 'held' || error.holder.name === config.nodeName) throw new StartError(text, EXIT_UNAVAILABLE)
    const Refusal = error.life === 'alive' ? VolumeInUseError : StartError
    throw new Refusal(`${text}. Each node needs its own --data-dir or WARREN_DATA_DIR`, EXIT_UNAVAILABLE)
  }
  const other = await findRegisteredNode(config.nodeName)
  if (other === undefined) return lock.value
  await lock.value.release()
  throw nameTaken(other)
}

/** Throws a StartError if a file is unusable. */
export function watchTls({ interNodeTls, nodeName }: Config, log: Log): InterNodeCertificate | undefined {
  if (interNodeTls === undefined) return undefined
  const opened = watchInterNodeCertificate(interNodeTls, { ownHost: nodeHost(nodeName), log })
  if (opened.ok) return opened.value
  throw new StartError(opened.error.map((text) => `TLS between nodes: ${text}`).join('\n'), EXIT_CONFIG)
}

/** Registers the node, so that ctl finds it and no other node takes its name. */
async function register(config: Config, clusterPort: number, log: Log): Promise<Registration> {
  const { nodeName: name, dataDirectory, cookieFile, interNodeTls } = config
  const started = await startOf(process.pid)
  const entry = { name, pid: process.pid, started, dataDirectory, host: loopbackHost(config), clusterPort, cookieFile }
  const registration = await registerNode({
    node: interNodeTls === undefined ? entry : { ...entry, tls: withoutPassword(interNodeTls) },
    onMissing: (reason) =>
      log.warn('node not registered: ctl can reach it only by its port', { port: clusterPort, reason }),
  })
  if (!registration.ok) throw nameTaken(registration.error)
  return registration.value
}

function nameTaken({ name, pid, dataDirectory }: RegisteredNode): StartError {
  const where = dataDirectory === undefined ? '' : `, data in ${dataDirectory}`
  const text = `a node with the name ${name} runs on this machine already (process ${pid}${where}): stop it, or give this one another name with --name`
  return new StartError(text, EXIT_UNAVAILABLE)
}

function withoutPassword({ caCertFile, certFile, keyFile, checksHost }: TlsFiles): Omit<TlsFiles, 'password'> {
  return { caCertFile, certFile, keyFile, checksHost }
}

/** Where ctl on this machine reaches the port. */
function loopbackHost(config: Config): string {
  const host = config.clusterHost
  return host === undefined || host === '::' || host === '0.0.0.0' ? '127.0.0.1' : host
}

/** Handles a bug. The state in memory can no longer be trusted, and everything confirmed is on disk. */
function crash(log: Log, reason: unknown): void {
  log.error('the node crashed', { reason: Error.isError(reason) ? (reason.stack ?? reason.message) : String(reason) })
  process.exit(70)
}

const NOTIFY_TIMEOUT_MS = 30_000

/**
 * Reports readiness to a systemd unit with `Type=notify`. Node.js has no Unix datagram sockets, so systemd's own tool
 * sends the message, and the unit needs `NotifyAccess=all`.
 */
function notifySystemdReady(log: Log): void {
  if (!process.env['NOTIFY_SOCKET']) return
  execFile('systemd-notify', ['--ready'], { timeout: NOTIFY_TIMEOUT_MS }, (error) => {
    if (error !== null) log.error('systemd was not notified that the node is ready', { reason: error.message })
  })
}
