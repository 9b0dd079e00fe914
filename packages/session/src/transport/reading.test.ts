import { FlowGate } from '@warren/resources'
import { describe, expect, test, vi } from 'vitest'
import { ScriptedNode } from '../../test-support/scripted-node.ts'
import { Reading } from './reading.ts'

const [KIB, MIB] = [1024, 1024 ** 2]

function start() {
  const calls: string[] = []
  const reading = new Reading(
    { pauseReading: () => calls.push('pause'), resumeReading: () => calls.push('resume') },
    {},
    100,
  )
  const gate = new FlowGate()
  gate.shut()
  return { reading, gate, calls }
}

test('a connection is in flow only until its gate opens', () => {
  const { reading, gate, calls } = start()
  reading.waitAtGate(gate)
  expect(reading.isInFlow).toBe(true)

  gate.open()

  expect(reading.isInFlow).toBe(false)
  expect(calls).toEqual(['pause', 'resume'])
})

test('a closing connection is read, whatever holds it before or afterwards (READ-5)', () => {
  const { reading, gate, calls } = start()
  reading.waitAtGate(gate)

  reading.releaseAll()
  reading.requestBegun()
  reading.setWaiting('memory', true)
  reading.waitAtGate(gate)

  expect(reading.isInFlow).toBe(false)
  expect(calls).toEqual(['pause', 'resume'])
})

test('a gate that stays shut keeps no reference to a closed connection', () => {
  const { reading } = start()
  const gate = { wait: vi.fn(), forget: vi.fn() }
  reading.waitAtGate(gate)
  reading.waitAtGate(gate)

  reading.releaseAll()

  expect(gate.wait).toHaveBeenCalled()
  expect(gate.forget.mock.calls).toEqual(gate.wait.mock.calls)
})

test('a connection is read again only when all of its reasons have ended (READ-1)', () => {
  const { reading, gate, calls } = start()
  const [first, second] = [{}, {}]
  const ends = [
    () => gate.open(),
    () => reading.requestEnded(),
    () => reading.setWaiting('memory', false),
    () => reading.backlogChanged(first, 100),
    () => reading.backlogChanged(second, 0),
  ]
  reading.waitAtGate(gate)
  reading.requestBegun()
  reading.setWaiting('memory', true)
  for (const owner of [first, first, second]) reading.backlogChanged(owner, 101)

  for (const end of ends) {
    expect(calls).toEqual(['pause'])
    end()
  }

  expect(calls).toEqual(['pause', 'resume'])
})

describe('slow reading', () => {
  /** Clients that always have more to send. A round returns how much was read from each. */
  function startWaiting(count: number, shareBytes: number, earlierBytes = 100 * MIB) {
    const { memory } = new ScriptedNode()
    memory.setLimit('waitingInput', shareBytes)
    const clients = []
    const add = () => {
      const client = { isRead: false, bytes: 0 }
      const readSlowly = (_reader, isReading: boolean) => Object.assign(client, { isRead: isReading })
      client.reading = new Reading({ pauseReading() {}, resumeReading() {}, readSlowly }, memory.open(), MIB)
      client.reading.received(earlierBytes)
      client.reading.requestBegun()
      clients.push(client)
    }
    for (let added = 0; added < count; added += 1) add()

    const round = (): number[] => {
      const before = clients.map(({ bytes }) => bytes)
      Reading.readSlowly(clients.map(({ reading }) => reading).filter((reading) => reading.endRound()))
      while (clients.some(({ isRead }) => isRead)) {
        for (const client of clients) {
          if (!client.isRead) continue
          client.bytes += 256 * KIB
          client.reading.slowInputAdded(256 * KIB, client.bytes)
        }
      }
      return clients.map(({ bytes }, at) => bytes - before[at])
    }
    return { share: memory.shares.waitingInput, clients, add, round }
  }

  test.each([
    ['a fast', 100 * MIB, 2_304 * KIB],
    ['a slow', 10 * KIB, 256 * KIB],
  ])('each round reads enough from %s client to reopen its window (READ-2)', (_, earlierBytes, stepBytes) => {
    const { round } = startWaiting(1, 1_000 * MIB, earlierBytes)

    expect([round(), round()]).toEqual([[stepBytes], [stepBytes]])
  })

  test('a connection that does not wait, or that closes, is not read slowly', () => {
    const { clients, round } = startWaiting(3, 1_000 * MIB)

    clients[0].reading.requestEnded()
    clients[1].reading.releaseAll()
    clients[2].reading.pauseForClose(true)

    expect(round()).toEqual([0, 0, 0])
  })

  test('one connection holds at most 64 MiB, which its close frees (READ-3)', () => {
    const { share, clients, round } = startWaiting(1, 1_000 * MIB)

    for (let count = 0; count < 100; count += 1) round()
    expect(share.bytes).toBe(64 * MIB)

    clients[0].reading.close()
    expect(share.bytes).toBe(0)
  })

  test('thousands of connections stay within the share (READ-3)', () => {
    const { share, round } = startWaiting(5_000, 50 * MIB)

    for (let count = 0; count < 10; count += 1) round()

    expect(share.bytes).toBe(50 * MIB)
  })

  test('connections that wait indefinitely leave memory for another', () => {
    const { add, round } = startWaiting(4, 50 * MIB)
    for (let count = 0; count < 100; count += 1) round()

    add()

    expect(round()).toEqual([0, 0, 0, 0, 256 * KIB])
  })
})
