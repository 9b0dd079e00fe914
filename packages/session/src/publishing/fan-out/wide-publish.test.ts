import { BYTES_PER_TARGET_MAX } from '@warren/broker'
import { contentBitsOffset } from '@warren/codec'
import { WORK } from '@warren/kernel'
import { FlowGate } from '@warren/resources'
import { describe, expect, test } from 'vitest'
import { openScripted } from '../../../test-support/scripted-node.ts'
import { contentOf } from '../../../test-support/scripted-queue.ts'
import { pieceEndsOf } from './wide-publish.ts'

describe('pieces', () => {
  const plain = { kind: 'local', record: { settings: {}, mirrors: [] } }

  test.each([
    ['plain queues', plain, WORK.target],
    ['queues with selectors', { ...plain, record: { settings: { selector: 'a' }, mirrors: [] } }, WORK.selector],
    ['replicated queues', { ...plain, record: { settings: {}, mirrors: ['b'] } }, WORK.target + WORK.replication],
    ['dormant queues', { ...plain, dormant: { wakesFor: () => false } }, WORK.target + WORK.dormantTarget],
  ])('a piece has as many %s as fill a slice', (_, target, units) => {
    expect(pieceEndsOf(Array(5).fill(target), { bodyBytes: 1 }, 2 * units)).toEqual([2, 4, 5])
  })

  test.each([
    ['local mirrored queues', 'local', ['b'], [3, 6, 7]],
    ['remote mirrored queues, which share the body,', 'remote', ['b'], [7]],
    ['local queues without mirrors', 'local', [], [7]],
  ])('a body of 6 MiB for seven %s has pieces that end at', (_, kind, mirrors, ends) => {
    const targets = Array(7).fill({ kind, record: { settings: {}, mirrors } })
    expect(pieceEndsOf(targets, { bodyBytes: 6 * 1024 ** 2 }, 2048)).toEqual(ends)
  })

  test('a larger body has larger pieces, because each piece stores it', () => {
    expect(pieceEndsOf(Array(5).fill(plain), { bodyBytes: 4 * BYTES_PER_TARGET_MAX }, 1)).toEqual([4, 5])
  })
})

describe('a publish of three pieces', () => {
  const NAMES = [...'abcdef']
  const CONTENT = contentOf({ exchange: 'amq.fanout' })

  function start(gateCause?: string) {
    const opened = openScripted()
    const { node, channel } = opened
    const { dispatcher, turn } = node.context
    for (const name of NAMES) {
      node.declare(name)
      node.service.bind('amq.fanout', name)
    }
    if (gateCause !== undefined) {
      node.gate = new FlowGate()
      node.gate.shut(gateCause)
    }

    const reached: object[] = []
    const hooks = { afterPiece() {} }
    const dispatch = dispatcher.publish
    dispatcher.publish = (targets, ...rest) => {
      if (node.published.length > NAMES.length) throw new Error('the publish does not end')
      reached.push(...targets)
      const gate = dispatch(targets, ...rest)
      hooks.afterPiece()
      return gate
    }
    const publish = () => {
      node.run()
      turn.scheduler.sliceUnits = 2 * WORK.target
      const input = Buffer.concat([Buffer.alloc(3), CONTENT])
      channel.publisher.publish(input, 3, contentBitsOffset(input, 3), input.length)
      input.fill(0)
    }
    // Only the tests decide when the connection's turn ends.
    turn.scheduler.mayRun = () => true
    return { ...opened, publish, reached, hooks, scheduler: turn.scheduler }
  }

  test('it reaches each queue once, and is confirmed when all pieces are safe', () => {
    const { node, client, publish } = start()
    client.enableConfirms()

    publish()
    expect(node.run()).toEqual(['published to a,b', 'published to c,d', 'published to e,f'])

    for (const piece of node.published.slice(1)) piece.settle()
    expect(node.run()).toEqual([])

    node.published[0].settle()
    expect(node.run()).toEqual(['confirmed 1'])
  })

  test('it waits at an overload with a copy of the message, which is charged as in transit (TRANSIT-3)', () => {
    const { node, channel, account, publish } = start('overload')

    publish()
    expect(node.run()).toEqual(['published to a,b'])
    expect(channel.isBusy).toBe(true)
    expect(account.bytesOf('transit')).toBe(CONTENT.length)

    node.gate.open()
    node.gate = undefined
    expect(node.run()).toEqual(['published to c,d', 'published to e,f'])
    const { source, contentStart, contentEnd } = node.published[2].message
    expect(contentEnd - contentStart).toBe(CONTENT.length)
    expect(source.subarray(contentStart, contentEnd)).toEqual(CONTENT)
    expect(account.bytesOf('transit')).toBe(0)
  })

  test('a queue without a leader delays only the later publishes of the connection', () => {
    const { client, publish, reached } = start('outage')

    publish()

    expect(reached).toHaveLength(NAMES.length)
    expect(client.connection.reading.isPaused).toBe(true)
  })

  test('it continues in a later turn, with the current leaders of its queues', () => {
    const { node, publish, reached, hooks, scheduler } = start()
    hooks.afterPiece = () => {
      scheduler.mayRun = () => reached.length > 2
    }

    publish()
    expect(reached).toHaveLength(2)

    const moved = node.replace(node.queue('f'), 'moved')
    scheduler.mayRun = () => true
    node.run()
    expect(reached.at(-1)).toBe(moved)
  })

  test('it ends when its channel is aborted', () => {
    const { node, channel, publish, hooks } = start()
    hooks.afterPiece = () => channel.abort()

    publish()

    expect(node.run()).toEqual(['published to a,b'])
  })
})
