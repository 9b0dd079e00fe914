import { changeFacts } from '@warren/model'
import { describe, expect, test } from 'vitest'
import { BrokerCluster } from '../../../amqp/test-support/broker-cluster.ts'
import { ChangeReporter } from './change-reporter.ts'

describe('a reporter', () => {
  function setUp() {
    const [proposals, timers, reported, warnings] = [[], [], [], []]
    const reporter = new ChangeReporter({
      nodeName: 'rabbit@a',
      metadata: {
        propose: ({ entries }, done) => proposals.push({ names: entries.map(({ name }) => name), done }),
      },
      clock: { wallMs: () => 1, nowMs: () => 1 },
      timers: { after: (_ms, callback) => ({ cancel() {}, at: timers.push(callback) }) },
      log: { warn: (text) => warnings.push(text) },
      reported: ({ name }) => reported.push(name),
    })
    const purge = (name, error?) =>
      reporter.report({ action: 'purge', kind: 'queue', vhost: '/', name }, { messages: 1 }, error)
    return { reporter, purge, proposals, reported, warnings, passInterval: () => timers.shift()() }
  }

  test.each(['unavailable', 'diskFull'])('repeats a batch after %s, with the later purges (REPORT-2)', (kind) => {
    const { purge, proposals, passInterval } = setUp()
    purge('a')
    proposals[0].done({ ok: false, error: { kind } })
    purge('b')
    passInterval()
    proposals[1].done({ ok: true })
    expect(proposals.map(({ names }) => names)).toEqual([['a'], ['a', 'b']])
  })

  test('sends one batch of refusals in each interval, and a purge at once (REPORT-3)', () => {
    const { purge, proposals, reported, passInterval } = setUp()
    for (let i = 0; i < 5_000; i += 1) purge('refused', 'accessRefused')
    expect(proposals).toEqual([])
    passInterval()
    purge('a')
    proposals[0].done({ ok: true })
    expect(proposals.map(({ names }) => names.length)).toEqual([100, 1])
    expect(reported, 'the audit log gets all').toHaveLength(5_001)
  })

  test.each([
    ['refusals', 'accessRefused'],
    ['purges', undefined],
  ])('the %s of one vhost do not keep out those of another, and drops are logged (REPORT-4)', (_, error) => {
    const { reporter, purge, proposals, warnings } = setUp()
    for (let i = 0; i < 1_100; i += 1) purge('busy', error)
    reporter.report({ action: 'purge', kind: 'queue', vhost: 'other', name: 'quiet' }, { messages: 1 }, error)
    reporter.stop()
    expect(proposals.flatMap(({ names }) => names)).toContain('quiet')
    expect(warnings).toEqual([expect.stringContaining('history of changes is incomplete')])
  })

  test('sends the purge of a temporary queue at once, and the count of its automatic deletion later', () => {
    const { reporter, proposals, passInterval } = setUp()
    const queue = { kind: 'queue', vhost: '/', isTemporary: true }
    reporter.report({ ...queue, action: 'purge', name: 'session' }, { messages: 1 })
    proposals[0].done({ ok: true })
    reporter.report({ ...queue, action: 'delete', name: 'reply' }, { messages: 1, cause: 'connection_closed' })
    expect(proposals).toHaveLength(1)
    passInterval()
    expect(proposals.map(({ names }) => names)).toEqual([['session'], ['reply']])
  })

  test('proposes its waiting entries when it stops', () => {
    const { reporter, purge, proposals } = setUp()
    purge('refused', 'accessRefused')
    reporter.stop()
    expect(proposals.map(({ names }) => names)).toEqual([['refused']])
  })
})

describe('a client on another node than the leader', () => {
  async function setUp() {
    const cluster = await BrokerCluster.open(['a', 'b'])
    const [owner, client] = [await cluster.open('a'), await cluster.open('b')]
    for (const each of [owner, client]) await each.channel()
    await owner.declareQueue(1, 'q')
    const history = async () => {
      await cluster.pass(2_000)
      const entries = cluster.node('a').metadata.current.changes.all()
      return entries
        .map(({ entry }) => changeFacts(entry))
        .filter(({ kind, action }) => kind === 'queue' && action !== 'create')
    }
    return { cluster, client, history }
  }

  test('is named for its refused request, but not for a passive declaration', async () => {
    const { client, history } = await setUp()
    await client.call(1, { kind: 'queue.purge', queue: 'missing', noWait: false })
    await client.channel(2)
    await expect(client.declareQueue(2, 'missing', { passive: true })).rejects.toThrow('NOT_FOUND')
    expect(await history()).toMatchObject([{ action: 'purge', outcome: 'refused', error: 'notFound', user: 'guest' }])
  })

  test('gets its answer to a purge while the history is unavailable (REPORT-1)', async () => {
    const { cluster, client, history } = await setUp()
    cluster.shared.isUnavailable = true
    expect(await client.call(1, { kind: 'queue.purge', queue: 'q', noWait: false })).toMatchObject({
      method: { kind: 'queue.purge-ok' },
    })
    expect(await history()).toEqual([])
    cluster.shared.isUnavailable = false
    expect(await history()).toMatchObject([{ action: 'purge', outcome: 'ok', messages: 0 }])
  })
})
