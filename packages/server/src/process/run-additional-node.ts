/** Runs an additional node of a node group as a process, on the requests of the first node. */

import { write } from 'node:fs'
import { VERSION } from '@warren/config'
import { assertNever, fail, ok, present } from '@warren/kernel'
import { scrapeNode } from '@warren/management'
import type { DirectoryLock } from '@warren/node-files'
import { errorWithAdvice, LogControl, LoopMonitor, NodeNames, openLog, StartReserve } from '@warren/platform'
import { FirstNodeLink, logForwarder, sendToFirstNode } from '../group/first-node-link.ts'
import { runTimeNs, watchForFreeze } from '../group/freeze-watch.ts'
import {
  FIRST_NODE_STDERR,
  type GroupRequest,
  type GroupResponse,
  NOT_A_MEMBER,
  type StartRequest,
  type ToAdditionalNode,
} from '../group/group-messages.ts'
import { warningsOf } from '../group/group-requests.ts'
import { closeInheritedSockets } from '../group/inherited-sockets.ts'
import { removals } from '../lifecycle/removal/data-removal.ts'
import { type OpenNode, openNode } from '../node/open-node.ts'
import { startRefusalText } from '../node/start-error.ts'
import { openDisk, takeDirectory, tuneRuntime, watchProcess, watchTls } from './run-node.ts'

const DONE: GroupResponse = ok('')
const FIRST_NODE_PID = process.ppid
const RUNNING_POLL_MS = 1000
/** The time for writing the last line, which a full pipe would block. */
const LAST_LINE_MS = 500

interface AdditionalNode extends OpenNode {
  readonly link: FirstNodeLink
  readonly lock: DirectoryLock
}

export function runAdditionalNode(): void {
  process.once('disconnect', endNow)
  if (!process.connected) endNow()
  // systemd and terminals signal all processes at once, but the nodes must stop in order (NODE-GROUP-3).
  for (const signal of ['SIGTERM', 'SIGINT']) process.on(signal, () => sendToFirstNode({ kind: 'signalled' }))

  let opening: Promise<AdditionalNode> | undefined
  process.on('message', ({ id, request }: ToAdditionalNode) => {
    if (request.kind === 'start') opening = open(request)
    void present(opening, 'the first request is the start')
      .then((node) => handle(node, request))
      .catch((error: unknown) => fail(errorWithAdvice(error)))
      .then((response) => {
        sendToFirstNode({ kind: 'response', id, response }, () => request.kind === 'stop' && process.exit(0))
      })
  })
}

/** NODE-GROUP-1. An orderly exit could wait for a blocked disk, while the shared ports still accept connections. */
function endNow(): void {
  process.kill(process.pid, 'SIGKILL')
}

/** NODE-GROUP-6. The first node writes the log, so the reason goes to its standard error. */
function endFrozenGroup(): void {
  // Process 1 of a container cannot be killed from inside, and would get all connections if the others ended.
  if (FIRST_NODE_PID === 1) return
  const line = 'warren: node group: the first node is frozen: stopping all nodes of the group\n'
  write(FIRST_NODE_STDERR, line, () => undefined)
  setTimeout(() => {
    if (process.ppid === FIRST_NODE_PID) process.kill(FIRST_NODE_PID, 'SIGKILL')
    endNow()
  }, LAST_LINE_MS)
}

async function open(request: StartRequest): Promise<AdditionalNode> {
  const { version, config, cookie, logLevel, first, groupProcess } = request
  watchForFreeze(() => runTimeNs(FIRST_NODE_PID), config, endFrozenGroup)
  if (version !== VERSION) throw new Error(`version ${VERSION} is installed, but ${version} is running; restart Warren`)
  closeInheritedSockets(request.parentSockets)
  const { nodeName, dataDirectory, logOutputs: outputs, scopeLevels } = config
  const names = new NodeNames()
  const logControl = new LogControl()
  logControl.level = logLevel
  const forward = logForwarder(nodeName)
  const log = openLog({ names, control: logControl, outputs, scopeLevels, base: { node: nodeName }, forward })
  process.removeAllListeners('warning').on('warning', ({ message }) => log.warn('Node.js warning', { reason: message }))
  log.info('additional node starts', { data: dataDirectory, process: process.pid })

  tuneRuntime(config)
  const reserve = new StartReserve(dataDirectory)
  const lock = await takeDirectory(config, reserve)
  const disk = await openDisk(config, log, reserve)
  const link = new FirstNodeLink(first, log)
  await link.updateIdentity(disk, nodeName)
  const node = await openNode({
    config,
    disk,
    cookie,
    tls: watchTls(config, log)?.identity,
    log,
    logControl,
    names,
    loopMonitor: new LoopMonitor(log),
    ...removals(disk),
    firstNode: link,
    process: groupProcess,
    onEnd: (exitCode) => process.exit(exitCode),
  })
  watchProcess(node, log)
  return { ...node, link, lock }
}

async function handle(node: AdditionalNode, request: GroupRequest): Promise<GroupResponse> {
  const { runtime } = node
  switch (request.kind) {
    case 'start': {
      const started = await runtime.startApp()
      // The cluster can make a node start again before its first start has ended.
      if (started.ok || started.error.kind === 'stopped') return awaitApplication(node)
      if (started.error.kind === 'inconsistentCluster') return ok(NOT_A_MEMBER)
      return fail(
        `${startRefusalText(started.error, runtime.name)} (data directory: ${runtime.settings.dataDirectory})`,
      )
    }
    case 'serve':
      node.link.allowsClients = true
      await runtime.app()?.serve()
      return DONE
    case 'command': {
      const reply = await node.execute(request.request)
      return reply.kind === 'ok' ? ok(warningsOf(reply).join('\n')) : fail(reply.text.replace(/^Error:\s*/, ''))
    }
    case 'scrape':
      return scrapeNode(runtime, request.target)
    case 'divideMemory':
      runtime.settings.nodesPerMachine = request.count
      return DONE
    case 'closeClients':
      node.link.allowsClients = false
      await runtime.app()?.closeClients()
      return DONE
    case 'stop':
      await runtime.stopApp()
      await node.close()
      await node.lock.release()
      return DONE
    default:
      return assertNever(request)
  }
}

async function awaitApplication({ runtime }: AdditionalNode): Promise<GroupResponse> {
  while (runtime.app() === undefined) await runtime.awaitRunning(RUNNING_POLL_MS)
  return DONE
}
