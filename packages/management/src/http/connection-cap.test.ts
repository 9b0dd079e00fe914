import { EventEmitter } from 'node:events'
import type { IncomingMessage, ServerResponse } from 'node:http'
import type { Socket } from 'node:net'
import { expect, test } from 'vitest'
import { ConnectionCap } from './connection-cap.ts'

function port(max: number) {
  const cap = new ConnectionCap(max)
  const closed: number[] = []
  const open = (remotePort: number): Socket => {
    const socket = Object.assign(new EventEmitter(), { remotePort, destroy: () => closed.push(remotePort) })
    cap.accepted(socket as unknown as Socket)
    return socket as unknown as Socket
  }
  const request = (socket: Socket, complete = true): EventEmitter => {
    const response = new EventEmitter()
    cap.requested({ socket, complete } as IncomingMessage, response as ServerResponse)
    return response
  }
  return { open, request, closed }
}

test('a new connection replaces the one that has been idle longest', () => {
  const { open, request, closed } = port(3)
  request(open(1))
  const second = open(2)
  open(3)
  request(second).emit('close')
  open(4)
  open(5)
  expect(closed).toEqual([3, 2])
})

test('a stalled upload gives way, a request that is being served does not', () => {
  const { open, request, closed } = port(2)
  request(open(1))
  request(open(2), false)
  request(open(3))
  open(4)
  expect(closed).toEqual([2, 4])
})

test('a closed connection frees its place', () => {
  const { open, request, closed } = port(1)
  const first = open(1)
  request(first)
  first.emit('close')
  open(2)
  expect(closed).toEqual([])
})
