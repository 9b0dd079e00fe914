/** A partition begins while a replica moves, both sides continue, and the losing nodes return in a given order. */
import { plainToTable } from '@warren/codec'
import { isStream } from '@warren/model'
import { expect, test } from 'vitest'
import { TestReader } from '../../../streams/test-support/stream-cluster.ts'
import { AUTOHEAL_SETTINGS, SimCluster } from '../cluster/sim-cluster.ts'
import { idOf } from '../mirror/checks/message-copy.ts'
import { World } from '../world/world.ts'
import { SalvageClients } from './salvage-clients.ts'
import { SalvageLedger } from './salvage-ledger.ts'
import { takeAll } from './take-all.ts'

const ARGUMENTS = {
  mirrored: {},
  quorum: { 'x-queue-type': 'quorum', 'x-quorum-initial-group-size': 2 },
  stream: { 'x-queue-type': 'stream', 'x-initial-cluster-size': 2 },
}

/** The queue is on a and b, which share a zone, and only c is in another zone. */
class Scenario {
  readonly world = new World(1)
  readonly ledger = new SalvageLedger(this.world)
  readonly cluster = new SimCluster(this.world, AUTOHEAL_SETTINGS)
  /** These nodes wait before their next start. The value lets a waiting node continue. */
  readonly held = new Map()

  async start(type, size = 4) {
    const { cluster, held } = this
    const prepare = async ({ now: { id } }) => {
      if (held.has(id)) await new Promise((resolve) => held.set(id, resolve))
    }
    const onMetadata = (service) => this.onMetadata(service)
    await cluster.form({ prepare, onMetadata, onServing: () => {} }, size)
    const definition = JSON.stringify({ 'ha-mode': 'exactly', 'ha-params': 2 })
    const { metadata } = cluster
    metadata.propose({
      kind: 'setPolicy',
      vhost: '/',
      name: 'ha',
      pattern: '',
      applyTo: 'queues',
      definition,
      priority: 0,
    })
    metadata.declareQueue({
      vhost: '/',
      name: 'q',
      durable: true,
      arguments: plainToTable(ARGUMENTS[type]),
      leader: 'a',
    })
    await cluster.settle('the queue is declared')
    for (const [id, node] of cluster.nodes) node.label({ zone: id === 'c' ? 'y' : 'x' })
    await cluster.settle('the zones are known', () => [...cluster.newestMetadata.members()].every(({ zone }) => zone))
    expect(this.queueOn('a').syncSet).toEqual(['a', 'b'])
    await this.publish('a')
    return this
  }

  onMetadata = (_service) => {}

  node(id) {
    return this.cluster.nodes.get(id)
  }

  queueOn(id) {
    return this.node(id).metadata?.queue('/', 'q')
  }

  /** Returns as soon as the nodes `ids` know of the move. It cannot finish until c's disk is fast again. */
  async startMove(ids) {
    this.node('c').slowDisk(200)
    this.node('a').service.propose({ kind: 'spreadReplicas', uid: this.queueOn('a').uid }, () => {})
    await this.cluster.until('the move has begun', 10_000, () => [...ids].every((id) => this.queueOn(id).move))
    expect(this.queueOn(ids[0]).move).toEqual({ from: 'b', to: 'c' })
    this.node('c').slowDisk(0)
  }

  /** Cuts a minority off, and waits until its running nodes continue alone. */
  async part(ids) {
    this.cluster.isolate([...ids])
    const running = [...ids].map((id) => this.node(id)).filter(({ isServing }) => isServing)
    await this.until(`${ids} continue alone`, () =>
      running.every((node) => node.isServing && node.metadata.lineage !== 0),
    )
  }

  async finishMove() {
    const hasMoved = ({ syncSet, parted }) => syncSet.includes('c') && parted.length === 0
    await this.until('b has deleted its replica', () => hasMoved(this.queueOn('a')))
  }

  /** Publishes through the node until 20 more messages are confirmed. */
  async publish(id) {
    const { world, ledger } = this
    const wanted = ledger.confirmed + 20
    const isOver = () => ledger.confirmed >= wanted
    const options = { world, ledger, host: this.node(id).application, takeChance: 0, side: () => id, isOver }
    new SalvageClients(`${id}${wanted}`, options)
    await this.until('publishes are confirmed', () => isOver() && ledger.confirmed + ledger.failed === ledger.published)
  }

  /** The node's side declares it down before that side loses. */
  async stopFirst(id) {
    this.node(id).crash()
    await this.until(`${id} is down`, () => !this.node('a').metadata.member(id).running)
  }

  /** Heals the cut, and waits until the nodes `losers` have left their history. They do not start yet. */
  async lose(losers) {
    for (const [id, node] of this.cluster.nodes) node.idleConnections = losers.includes(id) ? 0 : 9
    for (const id of losers) this.held.set(id, undefined)
    for (const id of losers) this.node(id).start()
    await this.cluster.pass(2 * AUTOHEAL_SETTINGS.heartbeatMs)
    this.cluster.network.healAll()
    await this.until(`${losers} have lost`, () => [...this.held.values()].every(Boolean))
  }

  release(id) {
    this.held.get(id)()
    this.held.delete(id)
  }

  /** `order` lists groups of nodes. The nodes of a group start together, after the previous group serves. */
  async rejoin(order) {
    for (const ids of order.split(' ')) {
      for (const id of ids) this.release(id)
      await this.until(`${ids} rejoined`, () => [...ids].every((id) => this.node(id).isServing))
    }
  }

  async expectRecovery() {
    const { cluster, ledger } = this
    const { uid } = this.queueOn('d')
    const isRepublished = ({ salvager, streams: { diverged } }) =>
      salvager.facts().length === 0 && !diverged.has(uid) && diverged.files().length === 0
    await this.until('all is republished', () => cluster.areServing() && cluster.hosts.every(isRepublished))
    await this.until('no replica moves', () => this.queueOn('d').move === undefined)
    await cluster.pass(100)
    const record = this.queueOn('d')
    expect(record.mirrors).toHaveLength(1)
    if (isStream(record)) return this.#expectStreamRecovery(record)
    const queue = this.node(record.leader).application.directory.localQueue(uid)
    for (const { id } of await takeAll(queue, this.world)) ledger.give('q', id)
    expect(ledger.lost().map(({ id }) => id)).toEqual([])
  }

  /** Each confirmed message is in the stream once, because republishing discards duplicates. */
  async #expectStreamRecovery({ leader, mirrors }) {
    await this.publish(leader)
    for (const id of [leader, ...mirrors]) {
      const reader = new TestReader(this.node(id).application.directory.streams.get(this.queueOn(id)), 0)
      await this.until(`${id} has every message`, () => reader.messages.length >= this.ledger.confirmed)
      await this.cluster.pass(100)
      reader.close()
      const ids = reader.messages.map((text) => idOf(Buffer.from(text.slice(text.indexOf(':') + 1))))
      expect(new Set(ids).size).toBe(ids.length)
      for (const each of ids) this.ledger.give('q', each)
      expect(this.ledger.lost()).toEqual([])
    }
  }

  until(what, isDone) {
    return this.cluster.poll(what, 60_000, isDone)
  }
}

test.each([
  ['mirrored', 'ae b c'],
  ['mirrored', 'b ace'],
  ['quorum', 'b ce a'],
  ['quorum', 'ce ab'],
  ['stream', 'b ce a'],
  ['stream', 'ce ab'],
])('only the losing side finishes the move of a %s queue, and returns in the order %s', async (type, order) => {
  const scenario = await new Scenario().start(type, 5)
  await scenario.startMove('d')
  await scenario.part('d')
  await scenario.finishMove()
  await scenario.publish('a')
  expect(scenario.queueOn('d')).toMatchObject({ state: 'down', syncSet: ['a', 'b'] })
  if (order.startsWith('b')) await scenario.stopFirst('b')
  await scenario.lose('abce')
  await scenario.rejoin(order)
  await scenario.expectRecovery()
})

test('the old replica leads on the losing side while the winning side finishes the move', async () => {
  const scenario = await new Scenario().start('mirrored')
  await scenario.startMove('b')
  await scenario.part('b')
  await scenario.until('the move has finished', () => scenario.queueOn('a').syncSet.includes('c'))
  for (const id of 'ab') await scenario.publish(id)
  await scenario.lose('b')
  await scenario.rejoin('b')
  await scenario.expectRecovery()
})

test.each(['quorum', 'stream'])(
  'a %s replica that the losing side has moved away leads again, after the leader has saved its messages',
  async (type) => {
    const scenario = await new Scenario().start(type, 5)
    scenario.node('b').crash()
    await scenario.until('b is down', () => [...'acd'].every((id) => !scenario.queueOn(id).syncSet.includes('b')))
    await scenario.part('d')
    scenario.node('b').start()
    await scenario.until(
      'b is in sync',
      () => scenario.queueOn('a').syncSet.length === 2 && scenario.node('b').isServing,
    )
    await scenario.startMove('a')
    await scenario.finishMove()
    await scenario.publish('a')
    // b is no longer in the winner's sync set, but may lead because it belongs to the last majority.
    expect(scenario.queueOn('d')).toMatchObject({ state: 'down', syncSet: ['a'], quorum: ['a', 'b'] })
    await scenario.lose('abce')
    // a saves its messages for republishing, but does not announce itself until b leads.
    let announce: (() => void) | undefined
    scenario.onMetadata = (service) => {
      const { announce: original } = service
      service.announce = (done) => {
        announce = () => original.call(service, done)
      }
    }
    scenario.release('a')
    await scenario.until('a has saved its messages', () => announce !== undefined)
    scenario.onMetadata = () => {}
    await scenario.rejoin('ce b')
    expect(scenario.queueOn('d').leader).toBe('b')
    announce()
    await scenario.expectRecovery()
  },
)

test.each(['a ce', 'c ae'])(
  'the old replica of a stream leads on the winning side, and %s return with more messages',
  async (order) => {
    const scenario = await new Scenario().start('stream', 5)
    await scenario.startMove('bd')
    await scenario.part('bd')
    await scenario.until('the move has finished', () => scenario.queueOn('a').move === undefined)
    await scenario.publish('a')
    expect([scenario.queueOn('a').mirrors, scenario.queueOn('d').leader]).toEqual([['c'], 'b'])
    await scenario.lose('ace')
    await scenario.rejoin(order)
    await scenario.expectRecovery()
  },
)
