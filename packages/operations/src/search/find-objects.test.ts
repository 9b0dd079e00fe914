import { expect, test } from 'vitest'
import {
  asAnn,
  connectionFacts,
  definedNode,
  exchange,
  failure,
  inOther,
  namesOf,
  policy,
  queue,
  succeeded,
  user,
} from '../../test-support/defined-node.ts'
import { runAction } from '../registry/run-action.ts'
import { searchObjects } from './find-objects.ts'

const search = async (context, text) => succeeded(await runAction(context, searchObjects, { text }))
const withQueues = (names) => definedNode({ queues: names.map((name) => queue(name)) })

test('an exact match precedes a prefix, the start of a word and any other match, in any case', async () => {
  const place = withQueues(['repay', 'eu.pay', 'payments', 'Pay', 'unrelated'])

  expect(namesOf(await search(place, ' PAY '))).toEqual(['Pay', 'payments', 'eu.pay', 'repay'])
})

test('the best 20 matches are returned', async () => {
  const found = await search(withQueues([...Array.from({ length: 25 }, (_, index) => `pay${index}`), 'pay']), 'pay')

  expect(found).toHaveLength(20)
  expect(found[0]).toEqual({ kind: 'queue', vhost: '/', name: 'pay' })
})

test('a blank text finds nothing', async () => {
  expect(await search(withQueues(['q']), ' ')).toEqual([])
})

test.each([
  ['management', []],
  ['monitoring', ['rabbit@a', '@foreign']],
  ['administrator', ['rabbit@a', '@foreign', '@user']],
  ['ctl', ['rabbit@a', '@foreign', '@user', '@vhost', '@far']],
])('%s finds only the objects that it may see', async (tag, privileged) => {
  const place = definedNode({
    vhosts: [{ name: '@vhost' }],
    users: [user('@user')],
    policies: [policy('@policy', 'x')],
    queues: [queue('@queue'), inOther(queue('@far'))],
    exchanges: [exchange('@exchange')],
  })
  place.app.connections = [connectionFacts(1, '@own', 'ann'), connectionFacts(2, '@foreign', 'bob')]

  const found = await search(tag === 'ctl' ? place : asAnn(place, tag), '@')

  expect(namesOf(found).sort()).toEqual(['@queue', '@exchange', '@policy', '@own', ...privileged].sort())
})

test('the text is limited to 255 characters, except in ctl', async () => {
  const place = definedNode()

  expect(await search(asAnn(place), 'x'.repeat(255))).toEqual([])
  expect(await runAction(asAnn(place), searchObjects, { text: 'x'.repeat(256) })).toEqual(failure('invalid'))
  expect(await search(place, 'x'.repeat(256))).toEqual([])
})
