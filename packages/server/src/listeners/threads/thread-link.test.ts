import { setImmediate as nextTurn } from 'node:timers/promises'
import { expect, onTestFinished, test } from 'vitest'
import { createLinkEnds, ThreadLink } from './thread-link.ts'
import { SOCKET } from './thread-messages.ts'

test('LINK-3: the messages behind missing sockets keep their places', async () => {
  const events = []
  const [first, second] = createLinkEnds()
  const timing = { later: process.nextTick }
  const sender = new ThreadLink(first, {}, timing)
  const handler = { message: ({ text }) => events.push(text), socketLost: (id) => events.push(`lost ${id}`) }
  const receiver = new ThreadLink(second, handler, timing)
  onTestFinished(() => {
    for (const link of [sender, receiver]) link.close()
  })

  sender.send(1, SOCKET)
  sender.send(2, SOCKET)
  first.port.postMessage({ id: 3, socket: {}, text: 'socket 3' })
  sender.send(3, SOCKET)
  sender.send(4, SOCKET)
  sender.post({ id: 4, text: 'no socket' })
  sender.send(5, SOCKET)
  await nextTurn()
  receiver.read(10)

  expect(events).toEqual(['lost 1', 'lost 2', 'socket 3', 'lost 4', 'no socket', 'lost 5'])
})
