import { NodeMemory } from '@warren/resources'
import { expect, test, vi } from 'vitest'
import { InputBuffer } from '../../../session/src/transport/input-buffer.ts'
import { PacketIntake } from './packet-intake.ts'

const packetOf = (body: number) => [0x30, 1, body]

function open(onPacket = (_intake: PacketIntake) => {}) {
  const bodies = []
  const failed = vi.fn()
  function packet(_first, buffer, start) {
    bodies.push(buffer[start])
    onPacket(intake)
  }
  const intake = new PacketIntake(
    { packet, packetBegun: () => {}, failed },
    100,
    new InputBuffer(new NodeMemory().open()),
  )
  // A socket's buffer has stale bytes after the input.
  const receive = (...bytes: number[]) => intake.receive(Buffer.from([...bytes, 0x7f]), bytes.length)
  return { intake, bodies, failed, receive }
}

test.each([1, 2, 4, 5])('two packets are reassembled if the input is split after byte %i', (at) => {
  const { bodies, receive } = open()
  const bytes = [...packetOf(1), ...packetOf(2)]

  receive(...bytes.slice(0, at))
  receive(...bytes.slice(at))

  expect(bodies).toEqual([1, 2])
})

test('a stop during a packet discards the rest of the chunk', () => {
  const { intake, bodies, receive } = open((intake) => intake.stop())

  receive(...packetOf(1), ...packetOf(2))

  expect(bodies).toEqual([1])
  expect(intake.pendingBytes).toBe(0)
})

test('an oversized packet fails once, and all input is discarded', () => {
  const { intake, failed, receive } = open()

  receive(0x30)
  receive(99)
  receive(...packetOf(1))

  expect(failed.mock.calls).toMatchObject([[{ reason: 0x95 }]])
  expect(intake.pendingBytes).toBe(0)
})

test('a hold that ends during its packet does not repeat the packet', () => {
  const { bodies, receive } = open((intake) => {
    intake.hold()
    intake.resume()
  })

  receive(0x30)
  receive(1, 7)

  expect(bodies).toEqual([7])
})

test('an incomplete packet can be refused by its announced size', () => {
  const { intake, failed, receive } = open()
  intake.checkIncomplete = (bytes) => {
    throw new Error(`${bytes} bytes`)
  }

  receive(0x30, 90, 1)

  expect(failed.mock.calls).toEqual([[new Error('92 bytes')]])
})
