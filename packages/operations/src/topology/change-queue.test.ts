import { tableToPlain } from '@warren/codec'
import { ok } from '@warren/kernel'
import { expect, test } from 'vitest'
import { actingUser, failure, OperatorCluster, parserOf, QUORUM, unwrap } from '../../test-support/operator-cluster.ts'
import { changeQueue, declareQueue, joinQueue, spreadQueue } from './change-queue.ts'

const LAZY = { 'x-queue-mode': 'lazy' }

function clusterWith(table = {}) {
  const cluster = new OperatorCluster('a')
  cluster.declare('q', table)
  return cluster
}

test.each([
  ['guest', actingUser('guest')],
  [undefined, {}],
])('a queue records %s as its declaring user', async (user, context) => {
  const cluster = new OperatorCluster('a')

  await cluster.result(
    declareQueue,
    { vhost: '/', name: 'q', durable: true, autoDelete: false, arguments: [], leader: 'a' },
    context,
  )

  expect(cluster.queue('q').declaredBy).toBe(user)
})

test.each([
  [LAZY, { type: 'quorum' }, QUORUM],
  [LAZY, { type: 'quorum', arguments: QUORUM }, QUORUM],
  [{}, { arguments: QUORUM }, QUORUM],
  [LAZY, { arguments: { 'x-max-length': 1 } }, { ...LAZY, 'x-max-length': 1 }],
])('the arguments %j and the change %j give %j', async (before, change, after) => {
  const cluster = clusterWith(before)

  expect(await cluster.runOn('q', changeQueue, change)).toEqual(ok({ vhost: '/', name: 'q' }))
  expect(tableToPlain(cluster.queue('q').arguments)).toEqual(after)
})

test('a dry run shows the effects and changes nothing', async () => {
  const cluster = clusterWith()
  cluster.statistics.set('q', { messagesReady: 5 })

  const preview = await cluster.runOn('q', changeQueue, { arguments: { 'x-max-length': 1 }, dry_run: true })

  expect(unwrap(preview).effects).toEqual(['drops 4 messages'])
  expect(cluster.queue('q').arguments).toEqual([])
})

test.each([
  [{ type: 'classic', arguments: QUORUM }, 'invalid'],
  [{ name: 'amq.q' }, 'reservedPrefix'],
])('the change %j and its dry run are refused alike', async (change, kind) => {
  const cluster = clusterWith()

  expect(await cluster.runOn('q', changeQueue, change)).toMatchObject(failure(kind))
  expect(await cluster.runOn('q', changeQueue, { ...change, dry_run: true })).toMatchObject(failure(kind))
})

test('--arguments accepts single quotes', () => {
  expect(parserOf(changeQueue, '--arguments')("{'a':1}")).toEqual(ok({ a: 1 }))
})

test.each(['[1]', '{'])('--arguments refuses %s', (text) => {
  expect(parserOf(changeQueue, '--arguments')(text)).toMatchObject(failure('invalid', 'must be a JSON object'))
})

test.each([
  [255, true],
  [256, false],
])('the HTTP API accepts names of %i bytes: %s', (bytes, isAccepted) => {
  const name = 'n'.repeat(bytes)

  expect(changeQueue.route.body.toInput({ name }).ok).toBe(isAccepted)
  expect(changeQueue.route.body.toInput({ arguments: { [name]: 1 } }).ok).toBe(isAccepted)
})

test('a queue is spread only by a header or the routing key', async () => {
  expect(await clusterWith().runOn('q', spreadQueue, { by: 'id' })).toMatchObject(failure('invalid'))
})

test('a queue that is not spread cannot be joined', async () => {
  expect(await clusterWith().runOn('q', joinQueue)).toMatchObject(failure('rejected', 'not spread'))
})

test('--arguments that nest too deeply are not reported as a syntax error', () => {
  const { error } = parserOf(changeQueue, '--arguments')(`{"a":${'['.repeat(5000)}${']'.repeat(5000)}}`)

  expect(error.text).toMatch(/nest|deep/)
})
