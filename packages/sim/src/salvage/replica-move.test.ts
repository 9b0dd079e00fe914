/** A partition begins while a replica moves, both sides continue, and the losing nodes return in a given order. */
import { Salvager, SalvageStore, saveForSalvage } from '@warren/broker'
import { plainToTable } from '@warren/codec'
import { type NodeId, SILENT_LOG } from '@warren/kernel'
import { FEATURE_FLAG_NAMES, isStream } from '@warren/model'
import { expect, test } from 'vitest'
import { TestReader } from '../../../broker/test-support/stream-cluster.ts'
import { checksum } from '../cluster/checksum.ts'
import { LaneFabric } from '../cluster/lane-fabric.ts'
import { MirrorNode } from '../cluster/mirror-node.ts'
import { ModelledConsensus } from '../cluster/modelled-consensus.ts'
import { idOf } from '../mirror/checks/message-copy.ts'
import { SimNetwork } from '../network/sim-network.ts'
import { World } from '../world/world.ts'
import { RequestFabric } from './request-fabric.ts'
import { SalvageClients } from './salvage-clients.ts'
import { SalvageLedger } from './salvage-ledger.ts'
import { takeAll } from './take-all.ts'
import { WatchedPort } from './watched-port.ts'

const featureFlags = FEATURE_FLAG_NAMES
const ARGUMENTS = {
  mirrored: {},
  quorum: { 'x-queue-type': 'quorum', 'x-quorum-initial-group-size': 2 },
  stream: { 'x-queue-type': 'stream', 'x-initial-cluster-size': 2 },
}

/** The nodes a to d. The queue is on a and b, which share a zone, and only c is in another zone. */
class Scenario {
  readonly world = new World(1)
  readonly ledger = new SalvageLedger(this.world)
  readonly network = new SimNetwork(this.world)
  readonly nodes = new Map()
  readonly salvagers = new Map()
  /** These nodes save their messages for republishing when they start, but cannot announce themselves yet. */
  readonly delayed = new Set()
  readonly detached = new Set()
  /** The history that all nodes share before the partition, and that the first side keeps. */
  readonly first = new ModelledConsensus(this.world)

  async start(type) {
    const { world, first, network, nodes } = this
    const fabric = new LaneFabric(world, network)
    const requests = new RequestFabric(world, network, nodes)
    const hooks = {
      featureFlags,
      ...(type === 'stream' ? { onStreamStore: () => {} } : {}),
      isAttached: ({ id }) => !this.detached.has(id),
      requests: (node) => requests.port(node),
      recovered: (node, found) => this.#save(node, found),
      onEnded: ({ id }) => {
        requests.ended(id)
        void this.salvagers.get(id)?.stop()
        this.salvagers.delete(id)
      },
      onServing: (node) => void this.#republish(node).catch((error) => world.abort(error)),
    }
    first.decide({ kind: 'bootstrap', clusterName: 'sim', guestPasswordHash: '', featureFlags })
    for (const id of 'abcd') {
      first.decide({
        kind: 'addMember',
        id,
        name: `rabbit@${id}`,
        role: 'disc',
        host: id,
        clusterPort: 1,
        featureFlags,
      })
      nodes.set(id, new MirrorNode(id, { world, consensus: first, fabric }, hooks))
      nodes.get(id).start()
    }
    await this.until('all nodes serve', () => this.salvagers.size === 4)
    const definition = JSON.stringify({ 'ha-mode': 'exactly', 'ha-params': 2 })
    first.decide({ kind: 'setPolicy', vhost: '/', name: 'ha', pattern: '', applyTo: 'queues', definition, priority: 0 })
    first.declareQueue({
      vhost: '/',
      name: 'q',
      durable: true,
      arguments: plainToTable(ARGUMENTS[type]),
      leader: 'a',
    })
    for (const node of 'abcd') first.decide({ kind: 'setFailureDomain', node, zone: node === 'c' ? 'y' : 'x' })
    expect(queueOf(first).syncSet).toEqual(['a', 'b'])
    await this.publish('a')
    return this
  }

  /** Cuts the nodes `ids` off, and returns their new history. */
  part(ids) {
    const second = this.first.fork(this.first.length)
    for (const id of ids) this.nodes.get(id).goAlone(second)
    for (const other of [...this.nodes.keys()].filter((id) => !ids.includes(id))) {
      for (const id of ids) {
        this.network.cut(id, other)
        this.network.cut(other, id)
      }
    }
    return second
  }

  /** Publishes through the node until 20 more messages are confirmed. */
  async publish(id) {
    const { world, ledger } = this
    const node = this.nodes.get(id)
    const wanted = ledger.confirmed + 20
    const isOver = () => ledger.confirmed >= wanted
    const options = { world, ledger, node, application: node.application, takeChance: 0, side: () => id, isOver }
    new SalvageClients(`${id}${wanted}`, options)
    await this.until('publishes are confirmed', () => isOver() && ledger.confirmed + ledger.failed === ledger.published)
  }

  /** The nodes leave their side together, which declares them down, and restart in the winning history. */
  async rejoin(ids, winner) {
    const loser = this.nodes.get(ids[0]).consensus
    this.network.healAll()
    for (const id of ids) this.nodes.get(id).follow(winner)
    declareDown(loser, ids)
    await this.until(`${ids} rejoined`, () => [...ids].every((id) => this.salvagers.has(id) || this.detached.has(id)))
  }

  async expectRecovery({ truth }) {
    if (isStream(queueOf({ truth }))) return this.#expectStreamRecovery(truth)
    const areRepublished = () => this.salvagers.size === 4 && [...this.salvagers.values()].every(hasNoFiles)
    await this.until('all saved messages are republished', areRepublished)
    await this.until('no replica moves', () => queueOf({ truth }).move === undefined)
    const { uid, leader, mirrors } = queueOf({ truth })
    expect(mirrors).toHaveLength(1)
    const queue = this.nodes.get(leader).application.directory.localQueue(uid)
    for (const { id } of await takeAll(queue, this.world)) this.ledger.give('q', id)
    expect(this.ledger.lost().map(({ id }) => id)).toEqual([])
  }

  /** Each confirmed message is in the stream once, because republishing discards duplicates. */
  async #expectStreamRecovery(truth) {
    const isRepublished = ({ isServing, streams }) =>
      isServing && !streams.diverged.isMarked(queueOf({ truth }).uid) && streams.diverged.files().length === 0
    await this.until('all saved chunks are republished', () => [...this.nodes.values()].every(isRepublished))
    await this.until('no replica moves', () => queueOf({ truth }).move === undefined)
    const { leader, mirrors } = queueOf({ truth })
    expect(mirrors).toHaveLength(1)
    await this.publish(leader)
    for (const id of [leader, ...mirrors]) {
      const stream = this.nodes.get(id).application.directory.streams.get(queueOf({ truth }))
      const reader = new TestReader(stream, 0)
      await this.until(`${id} has every message`, () => reader.messages.length >= this.ledger.confirmed)
      reader.close()
      const ids = reader.messages.map((text) => idOf(Buffer.from(text.slice(text.indexOf(':') + 1))))
      expect(new Set(ids).size).toBe(ids.length)
      for (const each of ids) this.ledger.give('q', each)
      expect(this.ledger.lost()).toEqual([])
    }
  }

  async until(what, isDone) {
    expect(await this.world.runSettled(this.world.nowMs + 120_000, isDone), what).toBe(true)
  }

  async #save({ id: self, disk, consensus }, found) {
    const isThere = (id: NodeId) => this.nodes.get(id).isServing && this.nodes.get(id).consensus === consensus
    const recovered = await saveForSalvage({ ...found, disk, crc32: checksum, self, log: SILENT_LOG, isThere })
    if (this.delayed.has(self)) this.detached.add(self)
    return recovered
  }

  async #republish({ id: self, disk, process, application: { metadata, directory } }) {
    const port = new WatchedPort(this.ledger, directory, () => false)
    const ports = { store: await SalvageStore.open(disk), crc32: checksum, clock: process, timers: process }
    const options = { ...ports, self, mode: 'republish', metadata, port, log: SILENT_LOG }
    this.salvagers.set(self, await Salvager.start(options))
  }
}

const queueOf = ({ truth }) => truth.queue('/', 'q')
const hasNoFiles = (salvager) => salvager.facts().length === 0

function declareDown(side, ids) {
  for (const node of ids) side.decide({ kind: 'nodeDown', node, incarnation: side.truth.member(node).incarnation })
}

function continueAlone(side, node) {
  side.decide({ kind: 'startLineage', lineage: 7, node, forgotten: [] })
}

function startMove(side) {
  side.decide({ kind: 'spreadReplicas', uid: queueOf(side).uid })
  expect(queueOf(side).move).toEqual({ from: 'b', to: 'c' })
}

function hasMoved(side) {
  const { syncSet, parted } = queueOf(side)
  return syncSet.includes('c') && parted.length === 0
}

test.each([
  ['mirrored', 'a b c'],
  ['mirrored', 'b ac'],
  ['quorum', 'b c a'],
  ['quorum', 'c ab'],
  ['stream', 'b c a'],
  ['stream', 'c ab'],
])('only the losing side finishes the move of a %s queue, and returns in the order %s', async (type, order) => {
  const scenario = await new Scenario().start(type)
  const loser = scenario.first
  startMove(loser)
  const winner = scenario.part('d')
  continueAlone(winner, 'd')
  declareDown(loser, 'd')
  await scenario.until('b has deleted its replica', () => hasMoved(loser))
  await scenario.publish('a')
  expect(queueOf(winner)).toMatchObject({ state: 'down', syncSet: ['a', 'b'] })
  for (const ids of order.split(' ')) await scenario.rejoin(ids, winner)
  await scenario.expectRecovery(winner)
})

test('the old replica leads on the losing side while the winning side finishes the move', async () => {
  const scenario = await new Scenario().start('mirrored')
  const winner = scenario.first
  startMove(winner)
  const loser = scenario.part('b')
  continueAlone(loser, 'b')
  await scenario.until('the move has finished', () => queueOf(winner).syncSet.includes('c'))
  declareDown(winner, 'b')
  for (const id of 'ab') await scenario.publish(id)
  await scenario.rejoin('b', winner)
  await scenario.expectRecovery(winner)
})

test.each(['quorum', 'stream'])(
  'a %s replica that the losing side has moved away leads again, after the leader has saved its messages',
  async (type) => {
    const scenario = await new Scenario().start(type)
    const winner = scenario.first
    const loser = scenario.part('abc')
    declareDown(winner, 'cba')
    continueAlone(loser, 'a')
    const isUp = () => queueOf(loser).syncSet.length === 2 && loser.truth.member('c').running
    await scenario.until('b and c have restarted', isUp)
    startMove(loser)
    await scenario.until('b has deleted its replica', () => hasMoved(loser))
    await scenario.publish('a')
    // b is no longer in the winner's sync set, but may lead because it belongs to the last majority.
    expect(queueOf(winner)).toMatchObject({ state: 'down', syncSet: ['a'], quorum: ['a', 'b'] })
    scenario.delayed.add('a')
    for (const ids of ['ac', 'b']) await scenario.rejoin(ids, winner)
    expect(queueOf(winner).leader).toBe('b')
    scenario.detached.clear()
    await scenario.expectRecovery(winner)
  },
)

test.each(['a c', 'c a'])(
  'the old replica of a stream leads on the winning side, and %s return with more messages',
  async (order) => {
    const scenario = await new Scenario().start('stream')
    const loser = scenario.first
    startMove(loser)
    const winner = scenario.part('bd')
    winner.decide({ kind: 'startLineage', lineage: 7, node: 'b', forgotten: [], takesOver: true })
    declareDown(loser, 'bd')
    await scenario.until('the move has finished', () => queueOf(loser).move === undefined)
    await scenario.publish('a')
    expect([queueOf(loser).mirrors, queueOf(winner).leader]).toEqual([['c'], 'b'])
    for (const ids of order.split(' ')) await scenario.rejoin(ids, winner)
    await scenario.expectRecovery(winner)
  },
)
