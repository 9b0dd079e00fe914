import { expect, test } from 'vitest'
import { openScripted } from '../../test-support/scripted-node.ts'

/** A confirming channel, and the exchanges `x`, `y` and `z`, which route the key `q`. */
function start() {
  const opened = openScripted()
  const { node, client, channel } = opened
  for (const exchange of 'xyz') {
    node.service.addExchange(exchange, 'direct')
    node.service.bind(exchange, 'q', 'q')
  }
  client.enableConfirms()
  const settle = (seqNo: number, isDone: boolean) => {
    node.published[seqNo - 1].settle(isDone)
    node.run()
  }
  const listed = () => Object.fromEntries(node.context.exchangeCounts.list().map((count) => [count.exchange, count]))
  const counts = () => {
    channel.countRoute()
    return listed()
  }
  return { ...opened, settle, counts, listed }
}

test('returned and dropped messages are counted once, however often the counters are read', () => {
  const { node, client, counts } = start()

  for (const mandatory of [true, false, true, false, false]) {
    client.publish({ exchange: 'x', routingKey: 'nowhere', mandatory })
    node.run()
    counts()
  }

  expect(counts().x).toMatchObject({ published: 5, returned: 2, dropped: 3 })
})

test('outcomes in reverse order count for the exchanges of their publishes', () => {
  const { client, channel, settle, counts } = start()
  for (const exchange of 'xyzz') {
    client.publish({ exchange })
    counts()
  }

  settle(4, false)
  expect(counts().z).toMatchObject({ confirmed: 0, nacked: 1 })

  settle(3, true)
  settle(2, false)
  settle(1, false)
  expect(counts()).toMatchObject({
    x: { confirmed: 0, nacked: 1 },
    y: { confirmed: 0, nacked: 1 },
    z: { confirmed: 1, nacked: 1 },
  })
  expect(channel.facts().nacked).toBe(3)
})

test('a nack is counted although the counters have not been read since its publish', () => {
  const { client, settle, counts } = start()
  for (const exchange of 'xy') client.publish({ exchange })

  settle(2, false)

  expect(counts()).toMatchObject({ x: { published: 1, nacked: 0 }, y: { published: 1, nacked: 1 } })
})

test('late outcomes do not bring back the counters of a deleted exchange', () => {
  const { node, client, settle, listed } = start()
  for (const exchange of 'xy') client.publish({ exchange })
  node.service.commit({ kind: 'deleteExchange', vhost: '/', name: 'x', ifUnused: false })
  node.context.exchangeCounts.forget('/', 'x')

  settle(2, true)
  settle(1, false)

  expect(listed()).toEqual({ y: expect.objectContaining({ confirmed: 1 }) })
})

test('confirms keep counting for an exchange after an ack has overtaken an older publish', () => {
  const { client, settle, counts } = start()
  for (const exchange of 'xy') client.publish({ exchange })
  settle(2, true)
  settle(1, false)

  client.publish({ exchange: 'y' })
  settle(3, true)

  expect(counts().y.confirmed).toBe(2)
})
