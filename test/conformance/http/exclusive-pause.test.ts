import { open } from '@warren/testkit/clients'
import { startApiCluster } from '@warren/testkit/http'
import { expect, onTestFinished, test } from 'vitest'

test("only an administrator pauses another connection's exclusive queue", async () => {
  const cluster = await startApiCluster(1)
  onTestFinished(() => cluster.close())
  const connection = await open(cluster.node(1).uri)
  await (await connection.createChannel()).assertQueue('private', { exclusive: true })
  await cluster.ask(1, '/users/ann', 'PUT', { password: 'ann', tags: 'management' })
  await cluster.ask(1, '/permissions/%2F/ann', 'PUT', { configure: '.*', write: '.*', read: '.*' })
  const pause = (user: string) => cluster.fetch(1, '/queues/%2F/private/pause', { method: 'POST', user })
  expect([(await pause('ann')).status, (await pause('guest')).status]).toEqual([400, 204])
  await connection.close()
})
