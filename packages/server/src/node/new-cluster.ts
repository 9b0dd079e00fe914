/** The metadata that the first start of a node would create, in memory. Nothing is written, and no port is opened. */
import { type ControlLanes, type LocalMember, MemoryRaftStore, MetadataService } from '@warren/cluster'
import { type Config, passwordProblem, VERSION } from '@warren/config'
import { type Incarnation, type Log, nodeHost, SILENT_LOG } from '@warren/kernel'
import type { ImportPlace } from '@warren/operations'
import { hashPassword, NODE_CLOCK, NODE_PASSWORD_HASH, NODE_RANDOM, NODE_TIMERS } from '@warren/platform'
import { proposalFiltersOf, proposalRulesOf } from '../application/application.ts'
import { foundConfiguredCluster } from '../application/first-boot.ts'
import { newIdentity } from '../membership/identity.ts'
import { applyConfiguredTopology } from './load-definitions.ts'

/** A cluster of one elects itself at once. The limit is generous for a busy machine. */
const ELECTION_MS = 60_000

/** Calls `use` once the configured definitions have been imported. */
export async function withNewCluster<Value>(
  config: Config,
  log: Log,
  use: (place: ImportPlace) => Promise<Value>,
): Promise<Value> {
  const { nodeName: name, vhostsMax, defaultQueueType } = config
  const { id, role } = newIdentity(name)
  const address = { host: nodeHost(name), clusterPort: config.clusterPort, amqpPort: 0 }
  const service = await clusterInMemory(config, {
    id,
    name,
    role,
    ...address,
    incarnation: 1 as Incarnation,
    version: VERSION,
  })
  const place: ImportPlace = {
    node: {
      id,
      hashPassword,
      verifyPassword: (hash, password) => NODE_PASSWORD_HASH.verify(hash, password),
      settings: { vhostsMax, defaultQueueType, passwordProblem: (password) => passwordProblem(config, password) },
    },
    app: {
      metadata: service.current,
      propose: (command) => new Promise((resolve) => service.propose(command, resolve)),
      proposalRules: () => proposalRulesOf(config),
    },
  }
  try {
    // The queues are imported as if the other nodes had joined.
    const options = { config: { ...config, targetClusterSize: 0 }, log, signal: AbortSignal.abort() }
    await applyConfiguredTopology(place, options)
    return await use(place)
  } finally {
    await new Promise<void>((resolve) => service.stop(resolve))
  }
}

async function clusterInMemory(config: Config, self: LocalMember): Promise<MetadataService> {
  const store = new MemoryRaftStore(NODE_TIMERS)
  // There is no other member.
  const lanes: ControlLanes = {
    listener: undefined,
    send() {},
    setPeers() {},
    watchExits() {},
    isWatching: () => false,
    ask() {},
  }
  const service = new MetadataService({
    self,
    store,
    recovery: await foundConfiguredCluster(config, self, store),
    contacts: [],
    lanes,
    clock: NODE_CLOCK,
    timers: NODE_TIMERS,
    random: NODE_RANDOM,
    log: SILENT_LOG,
    proposalFilters: proposalFiltersOf(config, () => undefined),
    onFailure(error) {
      throw error // A store in memory does not fail.
    },
  })
  const started = await new Promise<{ readonly ok: boolean }>((resolve) => service.start(ELECTION_MS, resolve))
  const isUp = started.ok && (await new Promise<{ readonly ok: boolean }>((resolve) => service.announce(resolve))).ok
  if (!isUp) throw new Error('the definitions were not checked: the metadata in memory did not start in time')
  return service
}
