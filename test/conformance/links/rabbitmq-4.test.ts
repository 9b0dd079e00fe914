// Clients move from Warren to a RabbitMQ 4 and from there, as far as that can be played.

import { type Facts, type Rabbitmq4, startRabbitmq4, withChannel } from '@warren/testkit/embedded'
import { until } from '@warren/testkit/nodes'
import { afterAll, beforeAll, expect, test } from 'vitest'
import type { Broker } from '../../../packages/server/src/embedded/api.ts'
import { startBroker } from '../../../packages/server/src/embedded/start-broker.ts'

let behind: Broker
let rabbitmq: Rabbitmq4
let here: Broker
beforeAll(async () => {
  behind = await startBroker({ http: true })
  rabbitmq = await startRabbitmq4(behind)
  here = await startBroker({ http: true })
})
afterAll(async () => {
  await here.stop()
  await rabbitmq.close()
  await behind.stop()
})

async function migration(method: string, path = '', body?: object): Promise<{ status: number; value: Facts }> {
  const response = await fetch(`${here.httpUrl}/api/migration${path}`, {
    method,
    headers: { authorization: `Basic ${Buffer.from('guest:guest').toString('base64')}` },
    ...(body === undefined ? {} : { body: JSON.stringify(body) }),
  })
  return { status: response.status, value: (await response.json()) as Facts }
}

async function fill(broker: Pick<Broker, 'url'>, queue: string, options: object, bodies: readonly Buffer[]) {
  await withChannel(broker, async (channel) => {
    await channel.assertQueue(queue, options)
    for (const body of bodies) channel.sendToQueue(queue, body, { headers: { 'x-death': [{ count: 2 }] } })
    await channel.waitForConfirms()
  })
}

async function has(broker: Pick<Broker, 'url'>, queue: string, count: number): Promise<void> {
  const isThere = () => withChannel(broker, async (channel) => (await channel.checkQueue(queue)).messageCount === count)
  await until(`${queue} has ${count} messages`, isThere)
}

/** A message is counted by its new queue before the shovel has its confirm, and by its old one until that has the acknowledgement. */
async function areGone(side: 'messages_here' | 'messages_there', ...names: readonly string[]): Promise<void> {
  await until(`${names} have no ${side}`, async () => {
    const queues = (await migration('GET')).value['queues'] as readonly Facts[]
    return names.every((name) => queues.find((queue) => queue['name'] === name)?.[side] === 0)
  })
}

const BODIES = ['1', '2', '3'].map((text) => Buffer.from(text))

test('queues and messages come from it, and what it refuses to take back is named', async () => {
  await fill(rabbitmq, 'jobs', { arguments: { 'x-queue-type': 'quorum' } }, BODIES)
  const started = await migration('PUT', '', { address: rabbitmq.api })
  expect(started).toMatchObject({ status: 200, value: { queues: 1, plan: { version: '4.3.1', obstacles: [] } } })
  await has(here, 'jobs', 3)
  await areGone('messages_there', 'jobs')
  await fill(here, 'lazy', { arguments: { 'x-queue-mode': 'lazy' } }, BODIES)
  await fill(here, 'passing', { durable: false }, BODIES)
  const back = await migration('PUT', '', { goal: 'there' })
  const differences = [
    { name: 'lazy', isLeftOut: false },
    { name: 'passing', isLeftOut: true },
  ]
  expect(back).toMatchObject({ status: 200, value: { queues: 2, plan: { differences } } })
  await has(rabbitmq, 'jobs', 3)
  await has(rabbitmq, 'lazy', 3)
  await areGone('messages_here', 'jobs', 'lazy')
  expect(await migration('GET', '/proof')).toMatchObject({
    value: { missing: [], totals: { carried_here: 3, carried_there: 6 } },
  })
  expect((await migration('DELETE')).value['reason']).toContain('not migrated')
  expect(await migration('DELETE', '?force=true')).toMatchObject({ status: 200 })
  expect(rabbitmq.refusals).toEqual([])
})
