import type { RequestDone, RequestHandler } from '@warren/cluster'
import { ManualTime } from '@warren/fakes'
import { type NodeId, type NodeName, SeededRandom } from '@warren/kernel'
import { type Command, FEATURE_FLAG_NAMES as featureFlags, LIMITS_NAME, Metadata, VHOST_LIMITS } from '@warren/model'
import { expect, test } from 'vitest'
import { ConnectionLimiter, type LimitSlot } from './connection-limiter.ts'
import { LimitTable } from './limit-table.ts'

const NODES = ['a', 'b', 'c']
const SCOPE = { what: 'connections', kind: 'vhost', name: '/' } as const
const MAX = 4

/** One node's requests to its peers. Each request and each response waits for a `step`, so that a test can reorder them. */
class Requests {
  readonly handlers = new Map<string, RequestHandler>()
  readonly #id: NodeId
  readonly #peers: readonly Requests[]
  readonly #due: (() => void)[] = []

  constructor(id: NodeId, peers: readonly Requests[]) {
    this.#id = id
    this.#peers = peers
  }

  readonly handle = (name: string, handler: RequestHandler) => this.handlers.set(name, handler)

  readonly request = (node: NodeId, name: string, payload: Uint8Array, done: RequestDone) => {
    const handler = this.#peers[NODES.indexOf(node)].handlers.get(name)
    const copy = Uint8Array.from(payload)
    this.#due.push(() => handler(this.#id, copy, (response) => this.#due.push(() => done(response))))
  }

  step(): boolean {
    const due = this.#due.splice(0)
    for (const run of due) run()
    return due.length > 0
  }
}

function open() {
  const time = new ManualTime()
  const metadata = new Metadata()
  const commit = (command: Command) => {
    const index = metadata.appliedIndex + 1
    metadata.apply(index, { proposer: 'test/1', sequence: index, floor: 0, command })
  }
  commit({ kind: 'bootstrap', clusterName: 'test', guestPasswordHash: '', featureFlags })
  for (const name of NODES) {
    const id = name as NodeId
    const host = { host: name, clusterPort: 1 }
    commit({ kind: 'addMember', id, name: `rabbit@${name}` as NodeName, role: 'disc', ...host })
    const facts = { amqpPort: 2, version: '0', reachableNodes: [], featureFlags, ...host }
    commit({ kind: 'nodeUp', node: id, incarnation: 1 as never, ...facts })
  }
  const parameter = { component: VHOST_LIMITS, vhost: '/' as never, name: LIMITS_NAME }
  commit({ kind: 'setParameter', ...parameter, value: `{"max-connections":${MAX}}` })
  const replicas: Requests[] = []
  const limiters = (NODES as NodeId[]).map((nodeId) => {
    const requests = new Requests(nodeId, replicas)
    replicas.push(requests)
    const access = { ...requests, current: metadata, reachable: () => true, onEvents() {}, onRestored() {} }
    return new ConnectionLimiter({ nodeId, metadata: access, limits: new LimitTable(access), timers: time })
  })
  const step = () => replicas.map((requests) => requests.step()).includes(true)
  return { time, step, replicas, limiters }
}

test.each(Array.from({ length: 50 }, (_, seed) => seed + 1))(
  'whoever comes and goes where and when, there are never more than may be, nor is anybody refused without need (seed %i) (LIMITER-1, LIMITER-2)',
  (seed) => {
    const random = new SeededRandom(seed)
    const { time, step, replicas, limiters } = open()
    const inside = new Set<LimitSlot>()
    const asking = new Set<LimitSlot>()
    let refused = 0
    const arrive = (): void => {
      const slot = limiters[random.below(3)]?.createSlot([SCOPE])
      if (slot === undefined || slot.enterIfUnlimited()) throw new Error('there is a limit')
      asking.add(slot)
      slot.enter((full) => {
        asking.delete(slot)
        if (full === undefined) inside.add(slot)
        else refused += 1
        expect(inside.size).toBeLessThanOrEqual(MAX)
      })
    }
    const leave = (from: Set<LimitSlot>): void => {
      const slot = [...from][random.below(from.size)]
      if (slot === undefined) return
      from.delete(slot)
      slot.leave()
    }
    for (let i = 0; i < 400; i += 1) {
      const what = random.below(10)
      if (what < 2) arrive()
      else if (what === 2 && inside.size > 0) leave(inside)
      else if (what === 3 && asking.size > 0) leave(asking)
      else if (what === 4) time.advance(random.below(20))
      else {
        replicas[random.below(3)]?.step() // One answers sooner, another later.
        time.step()
      }
    }
    for (let i = 0; i < 2_000 && asking.size > 0; i += 1) {
      time.advance(5)
      step()
      time.step()
    }
    expect(asking.size).toBe(0)
    // Everybody who is left is inside: there has to be room for as many as there may be.
    while (inside.size > 0) leave(inside)
    refused = 0
    for (let i = 0; i < MAX; i += 1) arrive()
    for (let i = 0; i < 2_000 && asking.size > 0; i += 1) {
      time.advance(5)
      step()
      time.step()
    }
    expect([inside.size, refused]).toEqual([MAX, 0])
  },
)

test.each(['[7]', '[{}]', '[["9",0]]', '[[null,1e999]]', '[[-9,0]]'])(
  'the malformed answer %s counts as no connections on that node',
  (text) => {
    const { step, replicas, limiters } = open()
    replicas[1]?.handle('limits.places', (_from, _payload, answer) => answer({ ok: true, value: Buffer.from(text) }))
    const granted: boolean[] = []
    for (let i = 0; i <= MAX; i += 1) {
      limiters[2]?.createSlot([SCOPE]).enter((full) => granted.push(full === undefined))
      while (step());
    }
    expect(granted).toEqual([true, true, true, true, false])
  },
)

test('a malformed question gets an empty answer', () => {
  const answers: string[] = []
  const handler = open().replicas[0]?.handlers.get('limits.places')
  handler?.('b' as NodeId, Buffer.from('[{"toString":1}]'), (answer) => {
    if (answer.ok) answers.push(Buffer.from(answer.value).toString())
  })
  expect(answers).toEqual(['[]'])
})
