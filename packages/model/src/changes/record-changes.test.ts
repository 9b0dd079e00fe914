import { expect, test } from 'vitest'
import {
  addUser,
  addVhost,
  changeQueue,
  clusterAfter,
  deleteExchange,
  deleteQueue,
  exchangeWith,
  queueWith,
  setParameter,
  setPermissions,
  startLineage,
} from '../builders.arbitrary.ts'
import { decodeProposal, encodeProposal } from '../encoding/proposal-encoding.ts'
import { addMember } from '../metadata.arbitrary.ts'
import { Metadata } from '../metadata.ts'
import { actorOf, changeEntry, RECORDED_AT_ONCE_MAX } from '../schema/change-entry.ts'
import { FEATURE_FLAG_NAMES } from '../upgrades/flag-table.ts'
import { validateCommand } from '../validation/validate-command.ts'

const ANN = actorOf({ user: 'ann', protocol: 'amqp091', address: '10.0.0.7', connection: 'c', client: 'shop' })

/** Applies commands as a node does: with an origin, and after their encoding. */
function setUp(flags = FEATURE_FLAG_NAMES) {
  const { metadata } = clusterAfter([], flags)
  const apply = (command, initiator = { actor: ANN }, target = metadata) => {
    const index = target.appliedIndex + 1
    const proposal = {
      proposer: 'n',
      sequence: index,
      floor: index - 1,
      command,
      origin: { atMs: index, ...initiator },
    }
    const { outcome } = target.apply(index, decodeProposal(encodeProposal(proposal)).value)
    if (!outcome.ok) throw new Error(JSON.stringify(outcome.error))
  }
  const entries = () =>
    metadata.changes
      .all()
      .toSorted((one, other) => one.index - other.index)
      .map(({ entry }) => entry)
  const lines = () =>
    entries().map(({ action, kind, name, cause }) => [action, kind, name, cause ?? []].flat().join(' '))
  return { metadata, apply, entries, lines }
}

const bind = (source, name) => {
  return { kind: 'bind', vhost: '/', source, destination: { kind: 'queue', name }, routingKey: 'k', arguments: [] }
}
const exclusive = (name) => ({ ...queueWith(name, {}), durable: false, exclusive: true, connection: 'owner' })
const purge = (name, serial, more = {}) =>
  changeEntry(
    { action: 'purge', kind: 'queue', vhost: '/', name },
    { atMs: 1, messages: 1, ...more },
    { node: 'n', serial },
  )
const record = (...entries) => ({ kind: 'recordChanges', entries })

test('a deletion names its actor and its messages, and a repeated declaration is no change', () => {
  const { apply, entries } = setUp()
  apply(queueWith('q', {}))
  apply(queueWith('q', {}))
  apply(deleteQueue('q'), { actor: ANN, messages: 7 })
  expect(entries()).toMatchObject([
    { action: 'create', kind: 'queue', vhost: '/', name: 'q', actor: ANN },
    { action: 'delete', kind: 'queue', vhost: '/', name: 'q', actor: ANN, messages: 7, cause: undefined },
  ])
})

test('a side effect names its cause', () => {
  const { apply, lines } = setUp()
  apply({ ...exchangeWith('auto', 'fanout'), autoDelete: true })
  apply(exchangeWith('plain', 'fanout'))
  apply(queueWith('q', {}))
  apply(exclusive('own'))
  apply(bind('auto', 'own'))
  apply(bind('plain', 'q'))
  apply(addUser('bob'))
  apply(setPermissions('bob'))
  apply(addVhost('v'))
  apply({ ...queueWith('in-v', {}), vhost: 'v' })
  apply({ kind: 'connectionClosed', connection: 'owner' })
  apply(deleteExchange('plain'))
  apply({ kind: 'deleteUser', name: 'bob' })
  apply({ kind: 'deleteVhost', name: 'v' })
  expect(
    lines()
      .filter((line) => line.startsWith('delete'))
      .sort(),
  ).toEqual([
    'delete binding q exchange_deleted',
    'delete exchange auto auto_delete',
    'delete exchange plain',
    'delete permission bob user_deleted',
    'delete queue in-v vhost_deleted',
    'delete queue own connection_closed',
    'delete user bob',
    'delete vhost v',
  ])
})

test('a renamed queue is found under both names', () => {
  const { metadata, apply, entries } = setUp()
  apply(queueWith('old', {}))
  apply(changeQueue(metadata.queue('/', 'old'), 'new'))
  expect(entries().at(-1)).toMatchObject({ action: 'change', name: 'new', related: 'old' })
})

test('no password hash, parameter value, policy text or URI credential is recorded', () => {
  const { apply, entries } = setUp()
  apply({ ...addUser('bob'), passwordHash: 'aHVzaA==' })
  apply({ kind: 'changePassword', name: 'bob', passwordHash: 'aHVzaDI=' })
  apply(setParameter('shovel', 's', { 'src-uri': 'amqp://bob:hush@host' }))
  const definition = JSON.stringify({ 'dead-letter-exchange': 'hush', 'max-length': 3 })
  apply({ kind: 'setPolicy', vhost: '/', name: 'p', pattern: '.', applyTo: 'all', definition, priority: 0 })
  apply(queueWith('amqp://bob:hush@host', {}), { actor: actorOf({ ...ANN, client: 'amqp://bob:hush@host' }) })
  expect(entries()).toHaveLength(5)
  expect(JSON.stringify(entries())).not.toMatch(/hush|aHVza/)
})

test('the longest texts are cut, stay decodable, and fit into one command', () => {
  const [split, wide] = ['😀'.repeat(200), '€'.repeat(9_000)]
  expect(actorOf({ user: split, protocol: '\ud83d' })).toMatchObject({
    user: `${'😀'.repeat(127)}…`,
    protocol: '\ufffd',
  })
  const actor = actorOf({ user: wide, protocol: wide, address: wide, connection: `a${split}`, client: wide })
  const subject = { action: 'purge', kind: 'queue', vhost: wide, name: wide, related: wide, detail: wide }
  const entry = changeEntry(subject, { atMs: 1, actor }, { node: 'n', serial: 1 })
  expect(validateCommand(record(...Array(RECORDED_AT_ONCE_MAX).fill(entry))).ok).toBe(true)
})

test('temporary queues, refusals and creations displace no deletion (CHANGES-2)', () => {
  const { apply, entries, lines } = setUp()
  apply(queueWith('q', {}))
  apply(deleteQueue('q'))
  for (let i = 0; i < 1_500; i += 1) {
    apply(exclusive(`t${i}`))
    apply(bind('amq.direct', `t${i}`))
    apply({ kind: 'connectionClosed', connection: 'owner' })
    apply(record({ ...purge('q', i), error: 'accessRefused' }))
  }
  expect(lines().slice(0, 2)).toEqual(['create queue q', 'delete queue q'])
  expect(entries().length).toBeLessThanOrEqual(2_002)
  for (let i = 0; i < 4_100; i += 1) apply(exchangeWith(`x${i}`, 'direct'))
  expect(lines()[0]).toBe('delete queue q')
  expect(lines().at(-1)).toBe('create exchange x4099')
})

test('long texts reach the limit in bytes, and one vhost does not displace another (CHANGES-2, CHANGES-3)', () => {
  const { metadata, apply, lines } = setUp()
  apply(addVhost('quiet'))
  apply(record({ ...purge('first', 0), vhost: 'quiet' }))
  const before = metadata.snapshot().length
  const wide = '€'.repeat(255)
  const actor = actorOf({ user: wide, protocol: 'amqp091', client: wide })
  for (let i = 1; i < 1_000; i += 1) apply(record(purge(wide, i, { actor })))
  expect(metadata.snapshot().length - before).toBeLessThan(4_000 * 256)
  expect(lines()).toContain('purge queue first')
})

test('a restored history continues like the original (CHANGES-1)', () => {
  const { metadata, apply } = setUp()
  const churn = (target, from) => {
    for (let i = from; i < from + 700; i += 1) apply(exclusive(`t${i}`), { actor: ANN }, target)
  }
  churn(metadata, 0)
  const restored = Metadata.restore(metadata.snapshot())
  for (const target of [metadata, restored]) churn(target, 700)
  expect(restored.changes.all()).toEqual(metadata.changes.all())
})

test('a repeated report is stored once, and adds the number of messages (CHANGES-4)', () => {
  const { apply, entries } = setUp()
  apply(queueWith('q', {}))
  apply(deleteQueue('q'))
  const counted = { ...entries().at(-1), messages: 3 }
  apply(record(counted, purge('p', 1)))
  apply(record(counted, purge('p', 1), purge('p', 2)))
  expect(entries().map(({ action, messages }) => [action, messages])).toEqual([
    ['create', undefined],
    ['delete', 3],
    ['purge', 1],
    ['purge', 1],
  ])
})

test('the entries of a deleted vhost stay marked when its name is used again', () => {
  const { apply, entries } = setUp()
  for (const name of ['before', 'after']) {
    apply(addVhost('v'))
    apply({ ...queueWith(name, {}), vhost: 'v' })
    if (name === 'before') apply({ kind: 'deleteVhost', name: 'v' })
  }
  const visible = entries().filter(({ vhost, isOfDeletedVhost }) => vhost === 'v' && !isOfDeletedVhost)
  expect(visible.map(({ name }) => name)).toEqual(['after'])
})

test('nothing is recorded before the feature flag is enabled', () => {
  const { apply, entries } = setUp(FEATURE_FLAG_NAMES.filter((name) => name !== 'warren_0.8.0'))
  apply(queueWith('q', {}))
  expect(entries()).toEqual([])
})

test('the old entries of a losing side do not displace the newest ones of a full section (CHANGES-5)', () => {
  const { apply, entries } = setUp()
  const purges = (prefix, count, fromMs) =>
    Array.from({ length: count }, (_, at) => purge(`${prefix}${at}`, at, { atMs: fromMs + at }))
  const lost = purges('lost', 3_990, 1).map((entry) => ({ ...entry, isOfLosingSide: true }))
  for (const all of [purges('new', 20, 10_000), lost])
    for (let at = 0; at < all.length; at += 100) apply(record(...all.slice(at, at + 100)))
  const names = entries().map(({ name }) => name)
  expect(names.filter((name) => name.startsWith('new'))).toHaveLength(20)
  expect(names).toContain('lost3989')
  expect(names).not.toContain('lost0')
})

test('a requested removal of durable messages outlasts temporary queues, and other removals of them do not', () => {
  const { metadata, apply, entries, lines } = setUp()
  const expiring = (name) => queueWith(name, { 'x-expires': 60_000 })
  for (const name of ['counted', 'counted-later', 'empty', 'expired']) apply(expiring(name))
  apply(exclusive('reply'))
  apply(deleteQueue('counted'), { actor: ANN, messages: 5 })
  apply(deleteQueue('counted-later'))
  apply(record({ ...entries().at(-1), messages: 5 }))
  apply(deleteQueue('empty'), { actor: ANN, messages: 0 })
  apply(deleteQueue('expired'), { cause: 'expired', messages: 5 })
  apply({ ...deleteQueue('reply'), connection: 'owner' }, { actor: ANN, messages: 5 })
  expect(lines().filter((line) => line === 'delete queue counted-later')).toHaveLength(1)
  for (let i = 0; i < 1_100; i += 1) apply(exclusive(`t${i}`))
  expect(lines().filter((line) => line.startsWith('delete'))).toEqual([
    'delete queue counted',
    'delete queue counted-later',
  ])
  expect(Metadata.restore(metadata.snapshot()).changes.all()).toEqual(metadata.changes.all())
})

test('a report that arrives after its vhost was recreated is marked, and a later one is not', () => {
  const { metadata, apply, entries } = setUp()
  for (const command of [addVhost('v'), { kind: 'deleteVhost', name: 'v' }, addVhost('v')]) apply(command)
  const atMs = metadata.appliedIndex
  apply(record({ ...purge('late', 1), vhost: 'v' }, { ...purge('current', 2, { atMs }), vhost: 'v' }))
  expect(entries().slice(-2)).toMatchObject([{ isOfDeletedVhost: true }, { isOfDeletedVhost: false }])
})

test('the lasting queues of a deleted vhost get their entries first, and the others stay temporary', () => {
  const { apply, entries } = setUp()
  apply(addVhost('v'))
  for (let i = 0; i < 120; i += 1) apply({ ...exclusive(`t${i}`), vhost: 'v' })
  apply({ ...queueWith('orders', {}), vhost: 'v' })
  apply({ kind: 'deleteVhost', name: 'v' })
  const deleted = entries().filter(({ cause }) => cause === 'vhost_deleted')
  expect(deleted).toHaveLength(100)
  expect(deleted.filter(({ isTemporary }) => !isTemporary).map(({ name }) => name)).toEqual(['orders'])
})

test('a command that is evaluated and then proposed is validated once', () => {
  const { validator } = setUp().metadata
  const command = queueWith('q', {})
  expect(validator.validate(command)).toBe(validator.validate(command))
  expect(validator.validate({ ...command, name: 7 }).ok).toBe(false)
})

test('the start and the cancellation of a switchover name the operator', () => {
  const { metadata, apply, entries } = setUp()
  apply({ ...addMember('wren-id'), site: 'west', featureFlags: FEATURE_FLAG_NAMES })
  apply({ kind: 'beginSwitchover' })
  apply({ kind: 'advanceSwitchover', begunAt: metadata.sites.switchover.begunAt, step: 'cancel' })
  expect(entries().filter(({ kind }) => kind === 'cluster')).toMatchObject([
    { detail: 'switchover started', actor: ANN },
    { detail: 'switchover cancelled', actor: ANN },
  ])
})

test.each([
  ['a forced start names the operator', { takesOver: true }, [{ detail: 'forced start', actor: ANN }]],
  ['a node that continues alone in a partition has no entry', {}, []],
])('%s', (_, how, expected) => {
  const { metadata, apply, entries } = setUp()
  const [{ id }] = metadata.members()
  apply(startLineage(id, how))
  expect(entries().filter(({ kind }) => kind === 'cluster')).toMatchObject(expected)
})
