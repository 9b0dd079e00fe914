import { fail, ok } from '@warren/kernel'
import { describe, expect, test } from 'vitest'
import {
  binding,
  definedNode,
  exchange,
  exchangeBinding,
  inOther,
  namesOf,
  operatorPolicy,
  policy,
  queue,
  queueLimit,
  succeeded,
  upstream,
} from '../../test-support/defined-node.ts'
import { definitionParts, definitionsTarget, forMembers } from './backup-definitions.ts'
import { catalogOf, selectionOf } from './backup-selection.ts'

const DEFINITIONS = {
  parameters: [upstream('up'), operatorPolicy('cap', 'q'), queueLimit(9)],
  queues: [queue('q'), queue('r'), inOther(queue('far'))],
  exchanges: [exchange('x')],
  bindings: [binding('x', 'q'), binding('x', 'r'), exchangeBinding('amq.direct', 'x')],
}

function backUp(filters, definitions = DEFINITIONS) {
  const { metadata } = definedNode(definitions).app
  return [...definitionParts(metadata, succeeded(selectionOf(catalogOf(metadata), filters)))]
}

function listed(parts, section, field = 'name') {
  return parts
    .flatMap(({ text }) => JSON.parse(text)[section] ?? [])
    .map((item) => item[field])
    .sort()
}

test('a backup of the cluster has the users and the queues of all vhosts', () => {
  const parts = backUp({})

  expect(listed(parts, 'users')).toEqual(['guest'])
  expect(listed(parts, 'queues')).toEqual(['far', 'q', 'r'])
})

test('a backup of a vhost has its objects, but no permissions', () => {
  const parts = backUp({ vhost: '/' })

  expect(listed(parts, 'vhosts')).toEqual(['/'])
  expect(listed(parts, 'queues')).toEqual(['q', 'r'])
  expect(listed(parts, 'parameters')).toEqual(['cap', 'limits', 'up'])
  expect(listed(parts, 'permissions', 'user')).toEqual([])
})

test('a backup of a queue omits the other queues, their bindings and federation', () => {
  const parts = backUp({ queue: 'q' })

  expect(listed(parts, 'queues')).toEqual(['q'])
  expect(listed(parts, 'exchanges')).toEqual(['x'])
  expect(listed(parts, 'bindings', 'destination')).toEqual(['q', 'x'])
  expect(listed(parts, 'parameters')).toEqual(['cap', 'limits'])
})

test('only the parameters that take messages are restored after the messages', () => {
  const late = backUp({}).filter(({ followsMessages }) => followsMessages)

  expect(late.map(({ text }) => JSON.parse(text))).toEqual([{ product_name: 'Warren', parameters: [upstream('up')] }])
})

test('a large section is split into a few parts, which hold each object once', () => {
  const queues = Array.from({ length: 60 }, (_, index) => queue(`q${index}`, { note: 'x'.repeat(10_000) }))

  const parts = backUp({}, { queues }).filter(({ text }) => 'queues' in JSON.parse(text))

  expect(listed(parts, 'queues')).toEqual(namesOf(queues).sort())
  expect(parts.length).toBeGreaterThan(1)
  expect(parts.length).toBeLessThan(20)
})

describe('loading definitions', () => {
  const load = (place, queues, isDryRun = false) =>
    definitionsTarget(place, isDryRun).load(Buffer.from(JSON.stringify({ queues })))

  test.each([
    [false, ['q']],
    [true, []],
  ])('with dry run %s creates the queues %j', async (isDryRun, names) => {
    const place = definedNode()

    expect(await load(place, [queue('q')], isDryRun)).toEqual(ok([]))
    expect(namesOf(place.app.metadata.queues())).toEqual(names)
  })

  test.each([
    ['text', false],
    [[{}], false],
    [[{}], true],
  ])('is refused by the check for the queues %j (dry run: %s)', async (queues, isDryRun) => {
    const problem = await definitionsTarget(definedNode(), isDryRun).check([Buffer.from(JSON.stringify({ queues }))])

    expect(problem).toContain('"queues"')
  })

  test('in a dry run finds the vhost that an earlier document would create', async () => {
    const target = definitionsTarget(definedNode(), true)
    const check = (document) => target.check([Buffer.from(JSON.stringify(document))])

    expect(await check({ vhosts: [{ name: 'new' }] })).toBeUndefined()
    expect(await check({ queues: [{ vhost: 'new', name: 'q' }] })).toBeUndefined()
    expect(await check({ queues: [{ vhost: 'none', name: 'q' }] })).toContain("virtual host 'none' does not exist")
  })

  test.each(['unavailable', 'outcomeUnknown'])('may be retried after the error %s', async (kind) => {
    const place = definedNode()
    place.app.unavailable = { kind, text: 'no quorum' }

    expect(await load(place, [queue('q')])).toMatchObject(fail({ mayPass: true }))
  })
})

test.each([
  { 'ha-mode': 'nodes', 'ha-params': ['rabbit@a'] },
  { 'ha-mode': 'nodes', 'ha-params': 2 },
  { 'ha-mode': 'all', 'ha-params': ['rabbit@z'] },
])('a policy that places no mirror on an absent node is unchanged: %j', (definition) => {
  expect(forMembers(definedNode(), policy('ha', '', definition), () => {})).toEqual(policy('ha', '', definition))
})
