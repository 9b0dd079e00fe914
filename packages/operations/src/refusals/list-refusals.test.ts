import { RefusalHistory } from '@warren/kernel'
import { expect, test } from 'vitest'
import { actingUser, OperatorCluster } from '../../test-support/operator-cluster.ts'
import { runAction } from '../registry/run-action.ts'
import { listRefusals, seesEntry } from './list-refusals.ts'

function start(nodes = 'ab') {
  const cluster = new OperatorCluster(nodes)
  let time = 0
  const histories = [...nodes].map((id) => {
    const refusalHistory = new RefusalHistory({ wallMs: () => ++time })
    cluster.at(id).app.clients = { refusalHistory }
    return refusalHistory
  })
  const list = async (caller = {}, input = {}) =>
    (await runAction({ ...cluster.at('a'), ...caller }, listRefusals, input)).value
  return { histories, list }
}

function withRefusals() {
  const { histories, list } = start()
  const [a, b] = histories
  const client = (user, vhost) => ({ connection: `of ${user}`, name: '', protocol: 'mqtt', user, vhost })
  a.add({ cause: 'maxLength', outcome: 'nack', client: client('amy', '/'), detail: 'own' })
  b.add({ cause: 'maxLength', outcome: 'nack', client: client('bob', '/'), detail: 'of another user' })
  b.add({ cause: 'maxLength', outcome: 'drop', queue: { vhost: '/', name: 'q' }, count: 3, detail: 'of a queue' })
  b.add({ cause: 'diskHung', outcome: 'nack', client: client('amy', 'v'), detail: 'in another vhost' })
  a.add({ cause: 'authenticationFailed', outcome: 'close', client: client('', ''), detail: 'login' })
  a.add({ cause: 'messageExpired', outcome: 'drop', queue: { vhost: 'x', name: 'q' }, detail: 'in a deleted vhost' })
  a.forgetVhosts((vhost) => vhost !== 'x')
  return list
}

test('the totals of all nodes are summed, and their events are listed newest first', async () => {
  const { causes, events } = await withRefusals()()
  expect(causes.map(({ cause }) => cause)).toEqual(['diskHung', 'authenticationFailed', 'maxLength', 'messageExpired'])
  expect(causes[2]).toMatchObject({
    nacked: 2,
    dropped: 3,
    connections_closed: 0,
    remedy: expect.stringContaining('limit'),
  })
  expect(events.map(({ time }) => time)).toEqual([6, 5, 4, 3, 2, 1])
})

test.each([
  ['management', ['of a queue', 'own'], ['maxLength']],
  [
    'monitoring',
    ['login', 'of a queue', 'of another user', 'own'],
    ['authenticationFailed', 'maxLength', 'messageExpired'],
  ],
])('a user with the tag %s sees only permitted vhosts and clients', async (tag, details, names) => {
  const { causes, events } = await withRefusals()(actingUser('amy', tag))
  expect(events.map(({ detail }) => detail)).toEqual(details)
  expect(causes.map(({ cause }) => cause)).toEqual(names)
})

test("other users' closed clients need the monitoring tag, and those of a deleted vhost an administrator", async () => {
  const { histories, list } = start('a')
  const close = (cause, user, vhost, detail) =>
    histories[0].add({ cause, outcome: 'close', client: { connection: user, user, vhost }, detail })
  close('missedHeartbeats', 'amy', '/', 'own')
  close('missedHeartbeats', 'bob', '/', 'of another user')
  close('accessRefused', 'bob', '/', 'of another user')
  close('notFound', 'bob', 'gone', "no queue 'payroll' in vhost 'gone'")
  histories[0].forgetVhosts((vhost) => vhost === '/')

  expect((await list(actingUser('amy', 'management'))).causes).toMatchObject([
    { cause: 'missedHeartbeats', connections_closed: 1 },
  ])
  expect(JSON.stringify(await list(actingUser('amy', 'monitoring')))).not.toContain('payroll')
  expect(JSON.stringify(await list())).toContain('payroll')
})

test.each([{ vhost: 'v' }, { cause: 'diskHung' }])('%j selects totals and events', async (input) => {
  const { causes, events } = await withRefusals()({}, input)
  expect(causes.map(({ cause }) => cause)).toEqual(['diskHung'])
  expect(events).toHaveLength(1)
})

test("a frequent cause on all nodes hides no other cause's event", async () => {
  const { histories, list } = start('abc')
  histories[0].add({ cause: 'diskHung', outcome: 'nack' })
  for (const history of histories)
    for (let number = 0; number < 100; number += 1)
      history.add({ cause: 'messageExpired', outcome: 'drop', queue: { vhost: '/', name: `q${number}` } })

  const { events } = await list()
  expect(events).toHaveLength(101)
  expect(events.at(-1).cause).toBe('diskHung')
})

test("a nack that a queue's leader names for another node needs the monitoring tag, but its own drop does not", () => {
  const nack = { outcome: 'nack', count: 0, vhost: '/', queue: 'q', connection: '', user: '' }
  expect(seesEntry(actingUser('amy'), nack)).toBe(false)
  expect(seesEntry(actingUser('amy', 'monitoring'), nack)).toBe(true)
  expect(seesEntry(actingUser('amy'), { ...nack, outcome: 'drop', count: 1 })).toBe(true)
})
