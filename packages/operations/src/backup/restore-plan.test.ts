import { SCHEDULE_QUEUE } from '@warren/model'
import { describe, expect, test } from 'vitest'
import {
  binding,
  containing,
  definedNode,
  delayedExchange,
  exchange,
  exchangeBinding,
  inOther,
  namesOf,
  operatorPolicy,
  permission,
  policy,
  queue,
  queueLimit,
  stream,
  succeeded,
  upstream,
  user,
} from '../../test-support/defined-node.ts'
import { planRestore } from './restore-plan.ts'
import { filterProblem } from './restore-selection.ts'

const bytesOf = (document) => Buffer.from(JSON.stringify(document))

/** `internal` names the queues that have messages in the backup, but no definition. */
function planFor({ internal = [], ...backup }, options, existing = {}) {
  const documents = [bytesOf({ vhosts: [{ name: '/' }, { name: 'other' }] }), bytesOf(backup)]
  const outline = { queues: internal.map((name) => queue(name)), documents }
  return planRestore(definedNode(existing), outline, { mayOverwrite: false, ...options })
}

/** The sections that a restore imports, with its warnings and its plan. */
async function restore(backup, options, existing = {}) {
  const plan = succeeded(await planFor(backup, options, existing))
  const warnings = []
  const imported = succeeded(await plan.filter(bytesOf(backup), (text) => warnings.push(text)))
  return { ...JSON.parse(imported.toString()), warnings, plan }
}

const BACKUP = {
  vhosts: [{ name: '/' }, { name: 'other' }],
  users: [user('ann')],
  permissions: [permission('ann')],
  parameters: [upstream('up'), queueLimit(9)],
  queues: [queue('q'), queue('r'), inOther(queue('q'))],
  exchanges: [exchange('x'), exchange('front'), exchange('y')],
  bindings: [binding('x', 'q'), exchangeBinding('front', 'x'), binding('y', 'r'), exchangeBinding('y', 'q')],
}
const RENAMING = { queue: 'q', toQueue: 'copy' }

test.each([
  [{ toQueue: 'copy' }, '--to-queue needs --queue'],
  [{ toVhost: 'copy' }, '--to-vhost needs --vhost'],
  [{ ...RENAMING, vhostPattern: '.' }, 'cannot be combined'],
  [{ queue: 'q', toQueue: '' }, '1 to 255 bytes'],
  [{ queue: 'q', toQueue: 'é'.repeat(128) }, '1 to 255 bytes'],
  [{ vhost: '/', toVhost: 'a\nb' }, 'no control characters'],
  [{ queue: 'q', toQueue: 'amq.copy' }, 'reserved'],
])('invalid options are refused before the backup is read (%#)', (filters, text) => {
  expect(filterProblem(filters)).toContain(text)
})

test.each([{}, { vhostPattern: '.' }, { vhost: '/', toVhost: 'copy' }, { queue: 'q', toQueue: 'x'.repeat(255) }])(
  'valid options are accepted (%#)',
  (filters) => {
    expect(filterProblem(filters)).toBeUndefined()
  },
)

test.each([
  [{ queues: 1 }, {}, 'malformed'],
  [BACKUP, { queue: 'absent' }, 'ctl list_backup'],
  [{ internal: ['amq.delayed.q'] }, RENAMING, 'renames only a queue'],
  [{ internal: ['amq.dropped.q'] }, { ...RENAMING, queue: 'amq.dropped.q' }, 'renames only a queue'],
])('a restore that cannot be planned gives the reason (%#)', async (backup, options, text) => {
  expect((await planFor(backup, options)).error).toContain(text)
})

describe('a restore of the cluster', () => {
  test('imports every object', async () => {
    expect(await restore(BACKUP, {})).toMatchObject({ ...BACKUP, warnings: [] })
  })

  test('omits an object that the cluster has with other settings', async () => {
    expect((await restore(BACKUP, {}, { users: [user('ann', 'newer')] })).users).toEqual([])
  })

  test('fails at a malformed later part', async () => {
    const { plan } = await restore({}, {})

    expect((await plan.filter(Buffer.from('{'), () => {})).error).toContain('malformed')
  })

  test('keeps the replica count of a policy that names absent nodes', async () => {
    const policies = [policy('ha', 'q', { 'ha-mode': 'nodes', 'ha-params': ['rabbit@a', 'rabbit@z'] })]

    const restored = await restore({ policies }, {})

    expect(restored.policies).toEqual([{ ...policies[0], origin: { foreign_nodes: true } }])
    expect(restored.warnings).toEqual(containing(['nodes that are not members']))
  })
})

describe('a restore of a vhost', () => {
  test('omits users, permissions and other vhosts', async () => {
    const restored = await restore(BACKUP, { vhost: '/' })

    expect(restored).toMatchObject({
      ...BACKUP,
      vhosts: [{ name: '/' }],
      users: [],
      permissions: [],
      queues: [queue('q'), queue('r')],
      warnings: [],
    })
    expect(restored.plan.targetOf(inOther(queue('q')))).toBeUndefined()
  })

  test('under another name has no federation upstreams', async () => {
    const restored = await restore(BACKUP, { vhost: '/', toVhost: 'copy' })

    expect(restored.vhosts).toEqual([{ name: 'copy' }])
    expect(restored.parameters).toEqual([{ ...queueLimit(9), vhost: 'copy' }])
    expect(restored.plan.targetOf(queue('q'))).toEqual({ vhost: 'copy', name: 'q' })
    expect(restored.warnings).toEqual(containing(["'copy' is created without permissions", "'up' is skipped"]))
  })
})

describe('a restore of a queue', () => {
  test.each([{ queue: 'q' }, { queue: 'q', toQueue: 'q' }])(
    'includes the exchanges that route to the queue: %j',
    async (options) => {
      expect(await restore(BACKUP, options)).toMatchObject({
        vhosts: [],
        parameters: [],
        queues: [queue('q')],
        exchanges: [exchange('x'), exchange('front')],
        bindings: [binding('x', 'q'), exchangeBinding('front', 'x')],
        warnings: [],
      })
    },
  )

  test('creates a missing vhost', async () => {
    const restored = await restore(BACKUP, { queue: 'q', toVhost: 'copy' })

    expect(restored.vhosts).toEqual([{ name: 'copy' }])
    expect(restored.warnings).toEqual(containing(['created without permissions']))
  })

  test.each([
    [[], ['without its bindings to unselected queues']],
    [[exchange('x')], []],
  ])('warns of omitted bindings only for an exchange that it creates (%#)', async (exchanges, warnings) => {
    const backup = { ...BACKUP, bindings: [binding('x', 'q'), binding('x', 'r')] }

    expect((await restore(backup, { queue: 'q' }, { exchanges })).warnings).toEqual(containing(warnings))
  })

  test('includes only the policies that match the queue or its exchanges', async () => {
    const rule = (pattern, applyTo) => policy(`${pattern} ${applyTo}`, pattern, undefined, { 'apply-to': applyTo })
    const matching = [rule('^q$', 'queues'), rule('^x$', 'all'), rule('^x$', 'exchanges')]
    const others = [rule('^q$', 'exchanges'), rule('^x$', 'queues'), rule('^r$', 'all'), rule('(', 'all')]
    const parameters = [
      operatorPolicy('own', '^q$'),
      operatorPolicy('foreign', '^r$'),
      { ...operatorPolicy('empty', ''), value: null },
      { ...upstream('up'), value: { pattern: 'q' } },
    ]

    const restored = await restore({ ...BACKUP, policies: [...matching, ...others], parameters }, { queue: 'q' })

    expect(restored.policies).toEqual(matching)
    expect(namesOf(restored.parameters)).toEqual(['own'])
    expect(restored.warnings).toEqual([])
  })

  test('matches a policy only within its vhost', async () => {
    const backup = { ...BACKUP, policies: [inOther(policy('p', '^r$|t$'))] }

    expect((await restore(backup, { queuePattern: '^[qr]$' })).policies).toEqual([])
  })

  test.each([
    ['absent', 'r', ["exchange 'absent', which does not exist"]],
    ['', 'r', ["queue 'r', which does not exist"]],
    ['', 'q', []],
    ['', 'existing', []],
    ['', undefined, []],
    ['x', 'r', []],
    ['amq.direct', 'r', []],
  ])('that dead-letters to %j with the key %j warns of %j', async (name, key, warnings) => {
    const queues = [queue('q', { 'x-dead-letter-exchange': name, 'x-dead-letter-routing-key': key })]

    const restored = await restore({ ...BACKUP, queues }, { queue: 'q' }, { queues: [queue('existing')] })

    expect(restored.warnings).toEqual(containing(warnings))
  })

  test('relies on the default exchange of a vhost that has yet to be created', async () => {
    const queues = [queue('q', { 'x-dead-letter-exchange': '' })]

    expect((await restore({ queues }, { queue: 'q', toVhost: 'copy' })).warnings).toEqual([])
  })

  test('warns of the missing dead-letter exchange of a policy', async () => {
    const policies = [policy('dlx', '^q$', { 'dead-letter-exchange': 'absent' }, { priority: 1 }), policy('cap', '^q$')]

    expect((await restore({ ...BACKUP, policies }, { queue: 'q' })).warnings).toEqual(containing(["exchange 'absent'"]))
  })

  test.each([
    ['amq.delayed.x', ['--queue amq.delayed.x']],
    [SCHEDULE_QUEUE, [`--queue ${SCHEDULE_QUEUE}`]],
    ['amq.delayed.y', []],
    ['amq.recent-history.x', []],
  ])('warns once if the messages in %s may be for the queue', async (name, expected) => {
    const { plan, warnings } = await restore({ ...BACKUP, internal: [name] }, { queue: 'q' })

    await plan.filter(bytesOf({}), (text) => warnings.push(text))

    expect(warnings).toEqual(containing(expected))
  })

  test('includes the exchange that an internal queue serves', async () => {
    const exchanges = [delayedExchange('later')]

    expect(await restore({ exchanges, internal: ['amq.delayed.later'] }, { queue: 'later' })).toMatchObject({
      exchanges,
      warnings: [],
    })
  })

  test('keeps the former names, unless the queue is renamed', async () => {
    const queues = [{ ...queue('q'), former: { names: ['old'] } }]

    expect((await restore({ queues }, { queue: 'q' })).queues).toEqual(queues)
    expect((await restore({ queues }, RENAMING)).queues).toEqual([queue('copy')])
  })
})

describe('a renamed queue', () => {
  test.each(['x', 'q'])('takes no part in the routing of exchange %s', async (name) => {
    const backup = {
      queues: [queue('q')],
      exchanges: [exchange(name)],
      bindings: [binding(name, 'q')],
      internal: [SCHEDULE_QUEUE],
    }

    expect(await restore(backup, RENAMING)).toMatchObject({
      exchanges: [],
      bindings: [],
      warnings: containing(["without the bindings of 'q'"]),
    })
  })

  test('keeps its dropped messages', async () => {
    const { plan } = await restore(BACKUP, RENAMING)

    expect(plan.targetOf(queue('amq.dropped.q'))).toEqual({ vhost: '/', name: 'amq.dropped.copy' })
  })

  test('gets the policies of its new name', async () => {
    const restored = await restore(
      { queues: [queue('q')], policies: [policy('old', '^q$'), policy('new', '^copy$')] },
      RENAMING,
    )

    expect(namesOf(restored.policies)).toEqual(['new'])
    expect(restored.warnings).toEqual(["policy 'old' matches 'q', but not the new name 'copy'"])
  })

  test('causes a warning if it shares the dead-letter exchange of the original', async () => {
    const queues = [queue('q', { 'x-dead-letter-exchange': 'amq.direct' })]

    expect((await restore({ queues }, RENAMING)).warnings).toEqual(containing(["'amq.direct', as 'q' does"]))
  })
})

describe('a renamed super stream', () => {
  const superStream = {
    queues: [stream('q-0'), stream('eu')],
    exchanges: [exchange('q', 'direct', { 'x-super-stream': true }), exchange('front')],
    bindings: [binding('q', 'q-0'), binding('q', 'eu'), binding('front', 'eu'), exchangeBinding('front', 'q')],
  }
  const bound = (source, name) => ({
    queues: [stream(name)],
    exchanges: [exchange(source)],
    bindings: [binding(source, name)],
  })

  test('keeps only the bindings of its partitions to its own exchange', async () => {
    const restored = await restore(superStream, RENAMING)

    expect(namesOf(restored.queues)).toEqual(['copy-0', 'copy.eu'])
    expect(namesOf(restored.exchanges)).toEqual(['copy'])
    expect(restored.bindings).toEqual([binding('copy', 'copy-0'), binding('copy', 'copy.eu')])
  })

  test('cannot take the name of an exchange with other bindings, although a queue can', async () => {
    expect((await planFor(superStream, RENAMING, bound('copy', 'foreign'))).error).toContain('has other bindings')
    expect((await planFor(BACKUP, RENAMING, bound('copy', 'foreign'))).ok).toBe(true)
  })

  test.each([
    ['copy', 'copy-0'],
    ['x', 'foreign'],
  ])('can be restored beside a binding from %s to %s', async (source, name) => {
    expect((await planFor(superStream, RENAMING, bound(source, name))).ok).toBe(true)
  })
})
