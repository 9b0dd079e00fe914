/**
 * A broker in the caller's process, for tests and for applications that embed one. It is the same node as the program
 * runs, without the process-wide parts: it handles no signals, `ctl` does not find it, and it never exits the process.
 */
import { randomBytes } from 'node:crypto'
import { readFile } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import { errorCode, present, SILENT_LOG } from '@warren/kernel'
import type { AppControl, NodeControl } from '@warren/operations'
import { readAnyIdentity } from '../lifecycle/identity-file.ts'
import { withNewCluster } from '../node/new-cluster.ts'
import type { Broker, BrokerNode, BrokerOptions } from './api.ts'
import { checkOptions, DEFAULT_HOST, definitionsOf, type NodePlace } from './broker-options.ts'
import { EmbeddedNode } from './embedded-node.ts'
import { type BrokerLogin, InitialDefinitions } from './initial-definitions.ts'
import { type RecordedDefinitions, recordDefinitions, resetCluster } from './reset.ts'

interface NodeMethods extends Pick<BrokerNode, 'stop' | 'dropConnections'> {
  /** Returns a function that starts the nodes, and rejects if `stop` has been called in between. */
  requestStart(): () => Promise<void>
}

/** Resolves when clients can connect. Rejects for an invalid option, a port in use or an unwritable directory. */
export async function startBroker(options: BrokerOptions = {}): Promise<Broker> {
  checkOptions(options)
  const file = definitionsOf(options)
  const cookie = randomBytes(32)
  const nodes = (await placesOf(options)).map((place) => new EmbeddedNode(options, place, cookie))
  const first = present(nodes[0], 'the first node')
  const initial = new InitialDefinitions(file, first.config)
  const cluster = methodsOf(nodes)
  let login: BrokerLogin
  try {
    await boot(nodes)
    login = await initial.apply(placeOf(first), first.log)
  } catch (error) {
    await cluster.stop()
    throw error
  }

  // A directory may have the changes of an earlier run, so its definitions are those of a new cluster in memory.
  let wanted = options.directory === undefined ? recordDefinitions(placeOf(first).app.metadata) : undefined
  const recordFirstStart = (): Promise<RecordedDefinitions> =>
    withNewCluster(first.config, SILENT_LOG, async (place) => {
      await initial.apply(place, SILENT_LOG)
      return recordDefinitions(place.app.metadata)
    })
  let resets: Promise<unknown> = Promise.resolve()
  const reset = (): Promise<void> => {
    const start = cluster.requestStart()
    const done = resets.then(async () => {
      await start()
      wanted ??= await recordFirstStart()
      await resetCluster(new Map(nodes.map(placeOf).map(({ node, app }) => [node.id, app])), wanted)
    })
    resets = Promise.allSettled([done])
    return done
  }

  const view = (node: EmbeddedNode, methods: NodeMethods): BrokerNode => nodeView(node, methods, login, options)
  return {
    ...view(first, cluster),
    nodes: nodes.map((node) => view(node, methodsOf([node]))),
    reset,
    [Symbol.asyncDispose]: cluster.stop,
  }
}

async function boot(nodes: readonly EmbeddedNode[]): Promise<void> {
  const members = nodes.filter(({ isMember }) => isMember)
  const others = nodes.filter(({ isMember }) => !isMember)
  // Existing members start together, because none of them serves before a majority runs.
  await Promise.all(members.map((node) => node.boot(undefined)))
  const seed = members[0] ?? others[0]
  for (const node of others) await node.boot(node === seed ? undefined : seed?.seedName)
  for (const node of nodes) await node.awaitClients()
}

function methodsOf(nodes: readonly EmbeddedNode[]): NodeMethods {
  return {
    requestStart() {
      const starts = nodes.map((node) => node.requestStart())
      return async () => void (await Promise.all(starts.map((start) => start())))
    },
    async stop() {
      for (const node of nodes) node.cancelStarts()
      // Stopping in reverse order keeps a majority for as long as it is needed.
      for (const node of nodes.toReversed()) await node.stop()
    },
    dropConnections: async () => void (await Promise.all(nodes.map((node) => node.dropConnections()))),
  }
}

/** The methods do not depend on `this`, so that `afterAll(broker.stop)` works. */
function nodeView(node: EmbeddedNode, methods: NodeMethods, login: BrokerLogin, options: BrokerOptions): BrokerNode {
  const { addresses, config } = node
  const user = `${encodeURIComponent(login.username)}:${encodeURIComponent(login.password)}`
  const path = config.defaultVhost === '/' ? '' : `/${encodeURIComponent(config.defaultVhost)}`
  return {
    url: `amqp://${user}@${options.host ?? DEFAULT_HOST}:${addresses.port}${path}`,
    ...login,
    ...addresses,
    stop: () => methods.stop(),
    start: () => methods.requestStart()(),
    restart: () => methods.stop().then(methods.requestStart()),
    dropConnections: () => methods.dropConnections(),
  }
}

function placeOf({ runtime, config }: EmbeddedNode): { readonly node: NodeControl; readonly app: AppControl } {
  const app = runtime?.app()
  if (runtime === undefined || app === undefined) throw new Error(`${config.nodeName} is not running`)
  return { node: runtime, app }
}

async function placesOf(options: BrokerOptions): Promise<NodePlace[]> {
  const { nodes = 1, port = 0, http = false, host = DEFAULT_HOST, protocols = [], directory } = options
  const folder = resolve(directory ?? '/')
  const names = Array.from({ length: nodes }, (_, index) => `warren${index + 1}@${host}`)
  const stored = directory === undefined ? new Map<string, number>() : await clusterPorts(folder, names)
  return names.map((name, index) => ({
    name,
    directory: join(folder, name),
    ports: {
      amqp: index === 0 ? port : 0,
      http: http === false ? 'none' : http === true || index > 0 ? 0 : http,
      cluster: stored.get(name) ?? 0,
      protocols: Object.fromEntries(protocols.map((protocol) => [protocol, 0])),
    },
  }))
}

/**
 * The inter-node ports that the members have stored, by name. Throws if a member is not in `names`: the others might
 * wait for it forever.
 */
async function clusterPorts(folder: string, names: readonly string[]): Promise<ReadonlyMap<string, number>> {
  const ports = new Map<string, number>()
  for (const name of names) {
    // The directory is not locked yet, so it is only read: opening it as a disk would remove its temporary files.
    const identity = await readAnyIdentity({ readFile: (file) => readIfPresent(join(folder, name, file)) })
    for (const contact of identity?.contacts ?? []) ports.set(contact.name, contact.clusterPort)
  }
  const left = [...ports.keys()].filter((name) => !names.includes(name))
  if (left.length === 0) return ports
  throw new Error(
    `${folder} holds a cluster of ${names.length + left.length} nodes: start it with that number of nodes`,
  )
}

async function readIfPresent(path: string): Promise<Uint8Array | undefined> {
  try {
    return await readFile(path)
  } catch (error) {
    if (errorCode(error) === 'ENOENT') return undefined
    throw error
  }
}
