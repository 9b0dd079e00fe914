// Checks how a migration from a real RabbitMQ affects clients. Each trial continues from the previous trial's state.
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { take } from '@warren/testkit/embedded'
import { until } from '@warren/testkit/nodes'
import { migrate } from './move-trials.ts'
import type { Pair, Trial } from './pair.ts'
import type { Facts } from './side.ts'

const WAIT_MS = 90_000
const ATTEMPTS = 4

export function clientTrials(pair: Pair): readonly Trial[] {
  return [
    ['plan names the queues whose clients will notice', () => plan(pair)],
    ['user_id arrives, an excluded queue stays, and an exclusive consumer can start', () => start(pair)],
    ['retries through a wait queue keep counting', () => retry(pair)],
    ['back names what RabbitMQ cannot do, and finish waits for a retry delay', () => back(pair)],
  ]
}

async function plan(pair: Pair): Promise<string> {
  const { rabbitmq } = pair
  const wait = { messageTtl: 1_500, deadLetterExchange: '', deadLetterRoutingKey: 'work' }
  return rabbitmq.work(async (channel) => {
    for (const queue of ['signed', 'exclusive', 'polled']) await channel.assertQueue(queue)
    await channel.assertQueue('single', { arguments: { 'x-single-active-consumer': true } })
    await channel.assertQueue('work', { deadLetterExchange: '', deadLetterRoutingKey: 'wait' })
    await channel.assertQueue('wait', wait)
    await channel.consume('exclusive', () => undefined, { exclusive: true })
    await channel.get('polled')
    const expected = [
      /queue exclusive .*exclusive consumer/,
      /queue single .*single active/,
      /queue polled .*basic\.get/,
      /queue wait .*wait queue/,
      /user guest .*impersonator/,
    ]
    let output = ''
    const isComplete = async (): Promise<boolean> => {
      output = await migrate(pair, 'plan', rabbitmq.api())
      return expected.every((line) => line.test(output))
    }
    await until('plan names them all', isComplete, WAIT_MS)
    return `\n${output}`
  })
}

async function start(pair: Pair): Promise<string> {
  const { rabbitmq, warren, rabbitmqNode } = pair
  await rabbitmq.fill('polled', 1)
  await rabbitmq.work(async (channel) => {
    channel.sendToQueue('signed', Buffer.from('signed'), { userId: 'guest' })
    await channel.waitForConfirms()
  })
  const file = join(rabbitmqNode.folder, 'password')
  writeFileSync(file, 'guest\n')
  await migrate(pair, 'start', rabbitmq.api('guest'), '--password-file', file, '--exclude', '^polled$')
  assert.equal((await warren.work((channel) => take(channel, 'signed'))).properties.userId, 'guest')
  await rabbitmq.work((channel) => channel.consume('exclusive', () => undefined, { exclusive: true }))
  await until(
    'status names the excluded queue',
    async () => /in excluded queues.*polled/.test(await migrate(pair, 'status')),
    WAIT_MS,
  )
  const status = await migrate(pair, 'status')
  await migrate(pair, 'start', '--include', '^polled$')
  await warren.work((channel) => take(channel, 'polled'))
  return `\n${status}`
}

async function retry({ rabbitmq, warren }: Pair): Promise<string> {
  const counts: number[] = []
  await rabbitmq.work(async (channel) => {
    await channel.consume('work', (message) => {
      if (message === null) return
      const deaths = message.properties.headers?.['x-death'] ?? []
      counts.push(deaths.find(({ reason }) => reason === 'rejected')?.count ?? 0)
      if (counts.length < ATTEMPTS) channel.reject(message, false)
      else channel.ack(message)
    })
    const isSeen = async (): Promise<boolean> =>
      (await warren.ask<{ queues: Facts[] }>('GET', '/migration')).queues.some(
        ({ name, to }) => name === 'work' && to === 'there',
      )
    await until('the migration has seen the consumer', isSeen, WAIT_MS)
    await rabbitmq.fill('work', 1)
    await until('all attempts are made', () => counts.length === ATTEMPTS, WAIT_MS)
    await channel.checkQueue('work')
  })
  assert.deepEqual(counts, [0, 1, 2, 3])
  return `x-death counts ${counts.join(', ')}`
}

async function back(pair: Pair): Promise<string> {
  const { rabbitmq, warren, warrenNode } = pair
  const own = {
    'x-delivery-limit': 5,
    'x-delayed-retry-type': 'all',
    'x-delayed-retry-min': 3_600_000,
    'x-message-group-key': 'customer',
    'x-consumer-timeout': 3_600_000,
    'x-queue-leader-locator': 'balanced',
    'x-retain-dropped': 60_000,
  }
  await warren.declare('mails', { arguments: own })
  await warren.declare('quorum-mails', { arguments: { ...own, 'x-queue-type': 'quorum' } })
  await warren.fill('mails', 1)
  await warren.work(async (channel) => {
    const message = await channel.get('mails')
    if (message !== false) channel.nack(message)
    await channel.checkQueue('mails')
  })
  const before = await rabbitmq.ask('GET', '/definitions')
  const planned = await migrate(pair, 'back', '--dry-run')
  assert.match(planned, /queue mails .*without x-delivery-limit[\s\S]*queue mails .*message groups.*delayed retry/)
  assert.deepEqual(await rabbitmq.ask('GET', '/definitions'), before)
  await migrate(pair, 'back')
  const refused = await warrenNode.ctl('migrate', 'finish')
  assert.match(refused.stderr, /in retry delay.*: mails/)
  await warrenNode.mustCtl('end_pauses', 'mails')
  await rabbitmq.work((channel) => take(channel, 'mails'))
  await until('nothing is left', async () => /Nothing is left/.test(await migrate(pair, 'status')), WAIT_MS)
  return `\n${planned}${refused.stderr}${await migrate(pair, 'verify')}${await migrate(pair, 'finish')}`
}
