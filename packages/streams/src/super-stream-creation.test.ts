import { plainToTable } from '@warren/codec'
import { ManualTime } from '@warren/fakes'
import { fail, ok } from '@warren/kernel'
import { FEATURE_FLAG_NAMES as featureFlags, isStream, Metadata } from '@warren/model'
import { describe, expect, test } from 'vitest'
import { addSuperStreamPartitions, createSuperStream } from './super-stream-creation.ts'

const UNAVAILABLE = fail({ kind: 'unavailable', text: 'no majority' })
const REFUSED = fail({ kind: 'refused' })
const taken = (entity: string, name: string) => fail({ kind: 'nameTaken', entity, name })

/** The super stream s with a partition for each letter. */
const spec = (names: string, more = {}, user = undefined) => ({
  vhost: '/',
  exchange: 's',
  partitions: [...names].map((name) => ({ name, bindingKey: `key-${name}` })),
  streamArguments: plainToTable({ 'x-queue-type': 'stream', ...more }),
  user,
})

/** Node a of the nodes a, b and c. `intercept` may answer a proposal in place of the metadata. */
function setUp() {
  const time = new ManualTime()
  const metadata = new Metadata()
  const apply = (command: object) => {
    const index = metadata.appliedIndex + 1
    return metadata.apply(index, { proposer: 'test/1', sequence: index, floor: 0, command }).outcome
  }
  apply({ kind: 'bootstrap', clusterName: 'test', guestPasswordHash: '', featureFlags })
  for (const id of 'abc') {
    const address = { host: id, clusterPort: 1 }
    apply({ kind: 'addMember', id, name: `n@${id}`, role: 'disc', ...address })
    apply({
      kind: 'nodeUp',
      node: id,
      incarnation: 1,
      amqpPort: 2,
      version: '0',
      reachableNodes: [],
      featureFlags,
      ...address,
    })
  }
  const proposed = []
  const host = {
    nodeId: 'a',
    timers: time,
    metadata: () => metadata,
    intercept: (_command) => undefined,
    async propose(command) {
      proposed.push(command)
      await Promise.resolve()
      return host.intercept(command) ?? apply(command)
    },
  }
  const partitions = () => metadata.router.partitionsOf('/', 's')?.map(({ name }) => name)
  return {
    time,
    metadata,
    host,
    proposed,
    apply,
    create: (...args) => time.until(createSuperStream(host, spec(...args))),
    add: (names: string, isResumed = false) =>
      addSuperStreamPartitions(
        host,
        spec(names),
        partitions().map((name) => metadata.queue('/', name)),
        isResumed,
      ),
    /** Fails the proposal of this kind for the stream or exchange `name`. */
    failing(kind: string, outcome: object, name: string): void {
      host.intercept = (command) =>
        command.kind === kind && (command.destination ?? command).name === name ? outcome : undefined
    },
    declare(name: string, leader = 'a'): void {
      const flags = { durable: true, autoDelete: false, exclusive: false, serverNamed: false }
      apply({
        kind: 'declareQueue',
        vhost: '/',
        name,
        ...flags,
        arguments: spec('').streamArguments,
        leader,
        mirrors: [],
      })
    },
    /** The partitions, if the super stream exists, and all streams. */
    state: () => [
      partitions()?.join(''),
      [...metadata.queues()]
        .filter(isStream)
        .map(({ name }) => name)
        .join(''),
    ],
    leaders: () =>
      partitions()
        .map((name) => metadata.queue('/', name).leader)
        .join(''),
  }
}

describe('a creation', () => {
  test.each(['guest', undefined])(
    'declares the exchange, the streams and their bindings for the user %s',
    async (user) => {
      const { metadata, create, state, proposed } = setUp()
      expect([await create('pq', {}, user), state()]).toEqual([ok(undefined), ['pq', 'pq']])
      expect([proposed[0].user, metadata.queue('/', 'p').declaredBy]).toEqual([user, user])
      expect(proposed.at(-1).arguments).toEqual([
        { name: 'x-stream-partition-order', value: { type: 'long', value: 1 } },
      ])
    },
  )

  test.each([
    ['a name is taken', {}, 'pq'],
    ['the arguments are invalid', { 'x-max-age': 'never' }, 'p'],
  ])('proposes nothing if %s (SUPER-1)', async (_, more, names) => {
    const { create, declare, proposed } = setUp()
    declare('q')
    expect([(await create(names, more)).ok, proposed]).toEqual([false, []])
  })

  test.each([
    ['declareExchange', UNAVAILABLE, [undefined, '']],
    ['declareQueue', UNAVAILABLE, [undefined, '']],
    ['bind', REFUSED, [undefined, '']],
    ['bind', UNAVAILABLE, ['p', 'pq']],
  ])('whose %s fails with %j is undone, unless a binding may still commit (SUPER-2)', async (kind, outcome, left) => {
    const { create, failing, state } = setUp()
    failing(kind, outcome, kind === 'declareExchange' ? 's' : 'q')
    expect([await create('pq'), state()]).toEqual([outcome, left])
  })

  test('that loses a race for the exchange returns once the partitions exist (SUPER-3)', async () => {
    const { create, state, proposed } = setUp()
    const results = await Promise.all([create('pq'), create('xy').then((result) => [result, state()])])
    expect([results, proposed.length]).toEqual([[ok(undefined), [taken('exchange', 's'), ['pq', 'pq']]], 6])
  })

  test.each([
    ['pq', 3000, ok(undefined)],
    ['', 0, taken('exchange', 's')],
  ])(
    'of the partitions "%s" waits %i ms for those of an empty super stream (SUPER-3)',
    async (names, waitMs, result) => {
      const { time, create } = setUp()
      await create('')
      const startMs = time.nowMs()
      expect([await create(names), time.nowMs() - startMs]).toEqual([result, waitMs])
    },
  )

  test('does not take over a plain exchange', async () => {
    const { apply, create } = setUp()
    const flags = { durable: true, autoDelete: false, internal: false }
    apply({ kind: 'declareExchange', vhost: '/', name: 's', type: 'direct', ...flags, arguments: [] })
    expect(await create('p')).toEqual(taken('exchange', 's'))
  })

  test.each([
    ['the same arguments', 'p', {}, 'pq'],
    ['other arguments', 'p', { 'x-max-age': '1h' }, ''],
    ['a later stream only', 'q', {}, ''],
  ])('completes an interrupted one only with its own streams: %s (SUPER-4)', async (_, declared, more, partitions) => {
    const { create, declare, state } = setUp()
    await create('')
    declare(declared)
    expect([(await create('pq', more)).ok, state()[0]]).toEqual([partitions !== '', partitions])
  })
})

describe('the leaders', () => {
  test('go to the nodes with the fewest partitions, and among those the fewest streams', async () => {
    const { create, add, declare, leaders } = setUp()
    for (const [name, leader] of ['xa', 'ya', 'zb']) declare(name, leader)
    await create('pq')
    await add('rt')
    expect(leaders()).toBe('cbac')
  })

  test.each([
    ['client-local', 'aaa'],
    ['balanced', 'abc'],
  ])('with the locator %s are on %s', async (locator, nodes) => {
    const { create, leaders } = setUp()
    await create('pqr', { 'x-queue-leader-locator': locator })
    expect([...leaders()].sort().join('')).toBe(nodes)
  })

  test.each([
    [{ b: { running: false }, c: { isDraining: true } }, 'aaa'],
    [{ a: { isDraining: true }, b: { running: false } }, 'ccc'],
    [{ a: { isDraining: true }, b: { running: false }, c: { running: false } }, 'aaa'],
  ])('avoid nodes that are down or draining, and fall back to this node: %j', async (changes, nodes) => {
    const { metadata, create, proposed } = setUp()
    const members = [...metadata.members()].map((member) => ({ ...member, ...changes[member.id] }))
    metadata.members = () => members
    await create('pqr')
    expect(proposed.map(({ leader }) => leader).join('')).toBe(nodes)
  })
})

describe('added partitions', () => {
  test('count once all are bound, and a second attempt completes them', async () => {
    const { host, create, add, failing, state } = setUp()
    await create('pq')
    failing('bind', UNAVAILABLE, 't')
    expect([await add('rt'), state()]).toEqual([UNAVAILABLE, ['pq', 'pqrt']])
    host.intercept = () => undefined
    expect([await add('rt'), await add('rt', true), state()]).toEqual([
      taken('queue', 'r'),
      ok(undefined),
      ['pqrt', 'pqrt'],
    ])
  })

  test('are declared by a second attempt if they are missing', async () => {
    const { create, add, declare, state } = setUp()
    await create('pq')
    declare('r')
    expect([await add('rt', true), state()]).toEqual([ok(undefined), ['pqrt', 'pqrt']])
  })

  test('are checked before anything is proposed', async () => {
    const { create, add, declare, proposed } = setUp()
    await create('p')
    declare('r')
    proposed.length = 0
    expect([await add('qr'), proposed]).toEqual([taken('queue', 'r'), []])
  })

  test('are deleted again if one cannot be declared', async () => {
    const { create, add, failing, state } = setUp()
    await create('pq')
    failing('declareQueue', REFUSED, 't')
    expect([await add('rt'), state()]).toEqual([REFUSED, ['pq', 'pq']])
  })
})
