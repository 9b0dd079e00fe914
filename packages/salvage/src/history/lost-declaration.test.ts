import { fail } from '@warren/kernel'
import { expect, test } from 'vitest'
import { currentCluster, declareQueue, hare, mole, table } from '../../../model/src/metadata.arbitrary.ts'
import { declarationOf, declareAgain } from './lost-declaration.ts'

const cluster = () => currentCluster([hare, mole])

function lostQueue(facts = {}) {
  const lost = cluster()
  lost.do(declareQueue('q', facts))
  return { lost, declaration: declarationOf(lost.metadata, lost.queue('q')) }
}

function declareIn(winner, declaration) {
  const propose = (command, done) => done(winner.apply(command).outcome)
  return declareAgain({ current: winner.metadata, propose }, declaration)
}

function refusing({ metadata }) {
  return { current: metadata, propose: (_command, done) => done(fail({ kind: 'timeout' })) }
}

test('a queue is declared with its arguments, user and defaults, on the node that leads the fewest', async () => {
  const facts = {
    arguments: table({ 'x-queue-type': { type: 'longstr', value: 'quorum' } }),
    quorumDefaults: { groupSize: 1 },
  }
  const { declaration } = lostQueue({ ...facts, user: 'alice' })
  const winner = cluster()
  winner.do(declareQueue('other', { leader: hare }))

  expect(await declareIn(winner, declaration)).toBeUndefined()

  expect(winner.queue('q')).toMatchObject({ ...facts, durable: true, declaredBy: 'alice', leader: mole })
})

test('a deleted vhost is added again', async () => {
  const winner = cluster()
  winner.do({ kind: 'deleteVhost', name: '/' })

  await declareIn(winner, lostQueue().declaration)

  expect(winner.metadata.queue('/', 'q')).toBeDefined()
})

test('the queue that an internal queue serves is declared with it', async () => {
  const [{ lost }, winner] = [lostQueue(), cluster()]

  await declareIn(winner, declarationOf(lost.metadata, { ...lost.queue('q'), name: 'amq.dropped.q' }))

  expect(winner.metadata.queue('/', 'q')).toBeDefined()
})

test('the exchange that an internal queue serves is declared with it, and nothing is declared twice', async () => {
  const [{ lost }, winner] = [lostQueue(), cluster()]
  const args = table({
    'x-transactional-type': { type: 'longstr', value: 'direct' },
    'x-check-queue': { type: 'longstr', value: 'q' },
  })
  lost.declareExchange('x', { type: 'x-transactional', arguments: args })
  const declaration = declarationOf(lost.metadata, { ...lost.queue('q'), name: 'amq.transactions.x' })

  await declareIn(winner, declaration)

  expect(winner.metadata.exchange('/', 'x')?.type).toBe('x-transactional')
  expect(await declareAgain(refusing(winner), declaration)).toBeUndefined()
})

test('a failed declaration is reported with its reason', async () => {
  expect(await declareAgain(refusing(cluster()), lostQueue().declaration)).toMatch('declared again: timeout')
})

test('an unreadable declaration is reported', async () => {
  expect(await declareIn(cluster(), ['////'])).toMatch('cannot be read')
})

test('a queue that exists is not declared again', async () => {
  const { lost, declaration } = lostQueue()

  expect(await declareAgain(refusing(lost), declaration)).toBeUndefined()
})
