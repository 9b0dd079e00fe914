import { fail, ok } from '@warren/kernel'
import { describe, expect, test } from 'vitest'
import { subBatch } from '../../../streams/test-support/stream-fakes.ts'
import {
  addPeer,
  containing,
  definedNode,
  failure,
  queue,
  recordOf,
  succeeded,
} from '../../test-support/defined-node.ts'
import {
  dataSection,
  plainMessages,
  ScriptedQueue,
  ScriptedStream,
  stopClocks,
} from '../../test-support/scripted-messages.ts'
import { runAction, runOnQueue } from '../registry/run-action.ts'
import { browseMessages, findHolders, pageRows, peekMessage, readMessageBody, showMessage } from './browse-messages.ts'
import { PAGE_BYTES_MAX, SEARCH_MS } from './message-page.ts'

const MESSAGES = ['#a', '#b', '#c', '#d', '#e'].map((body) => ({ body }))
const iso = (ms) => new Date(ms).toISOString()
const indexesOf = ({ items }) => items.map(({ index }) => index)

function setUp(type, messages = MESSAGES) {
  const place = definedNode({ queues: [queue('q', { 'x-queue-type': type })] })
  const record = recordOf(place, 'q')
  const source = type === 'stream' ? new ScriptedStream(place.app, messages) : new ScriptedQueue(place.app, messages)
  const run = (action, input = {}) =>
    runOnQueue(place, action, record, { isBackwards: false, isBase64: false, ...input })
  const browse = async (input = {}) => succeeded(await run(browseMessages, input))
  return { place, record, source, clock: stopClocks(), run, browse }
}

describe.each(['classic', 'stream'])('browsing a %s queue', (type) => {
  test.each([
    [{}, [1, 2, 3, 4, 5], null],
    [{ count: 2 }, [1, 2], 3],
    [{ from: '4', count: 500 }, [4, 5], null],
    [{ contains: '#c' }, [3], null],
    [{ from: iso(3000) }, [3, 4, 5], null],
    [{ from: iso(3001) }, [4, 5], null],
    [{ from: iso(9000) }, [], null],
  ])('with %j lists %j and continues at %s', async (input, indexes, next) => {
    const page = await setUp(type).browse(input)

    expect(indexesOf(page)).toEqual(indexes)
    expect(page).toMatchObject({ next, end: next === null })
  })

  test.each([
    [{}, [5, 4, 3, 2, 1], null],
    [{ count: 2 }, [5, 4], 3],
    [{ from: '2' }, [2, 1], null],
    [{ from: iso(3000) }, [3, 2, 1], null],
    [{ count: 1, contains: '#a' }, [1], null],
  ])('newest first with %j lists %j and continues at %s', async (input, indexes, next) => {
    const page = await setUp(type).browse({ ...input, isBackwards: true })

    expect(indexesOf(page)).toEqual(indexes)
    expect(page).toMatchObject({ next, end: next === null })
  })

  test('newest first continues at a match that did not fit the page', async () => {
    const { browse } = setUp(type, [{ body: 'hit' }, { body: 'hit' }, {}])

    expect(await browse({ isBackwards: true, count: 1, contains: 'hit' })).toMatchObject({
      items: [{ index: 2 }],
      next: 1,
    })
  })

  describe.each([false, true])('(newest first: %s)', (isBackwards) => {
    test('counts the messages that did not match as scanned', async () => {
      expect(await setUp(type).browse({ isBackwards, contains: 'absent' })).toEqual({
        items: [],
        next: null,
        scanned: 5,
        end: true,
      })
    })

    test('stops at the time limit, but always makes progress', async () => {
      const { source, clock, browse } = setUp(type)
      source.onRead = () => {
        clock.elapsedMs += SEARCH_MS + 1
      }

      expect(await browse({ isBackwards, count: 1, contains: 'absent' })).toEqual({
        items: [],
        next: isBackwards ? 4 : 2,
        scanned: 1,
        end: false,
      })
    })

    test('ends a page early if the payloads are large', async () => {
      const large = { body: 'x'.repeat(PAGE_BYTES_MAX / 2) }

      const page = await setUp(type, [{}, large, large, {}]).browse({ isBackwards, truncate: PAGE_BYTES_MAX })

      expect(page.items.length).toBeGreaterThan(1)
      expect(page.next).toBe(page.items.at(-1).index + (isBackwards ? -1 : 1))
    })
  })

  test('truncates payloads on request', async () => {
    const { run, browse } = setUp(type)
    const truncated = { index: 2, arrived: 2000, payload: '#', payload_bytes: 2 }

    expect((await browse({ truncate: 1 })).items[1]).toMatchObject(truncated)
    expect(await run(showMessage, { index: 2, truncate: 1 })).toMatchObject(ok(truncated))
  })

  test.each([-1, 0, 6])('finds no message at index %i', async (index) => {
    const { run } = setUp(type)

    expect(await run(showMessage, { index })).toEqual(failure('missing'))
    expect(await run(readMessageBody, { index, from: 0 })).toEqual(ok(null))
  })

  test('reads a part of a body', async () => {
    expect(await setUp(type).run(readMessageBody, { index: 2, from: 1 })).toEqual(
      ok({ bodyBytes: 2, base64: btoa('b') }),
    )
  })
})

test.each([{ count: 0 }, { count: 501 }])('browsing with %j is invalid', async (input) => {
  expect(await setUp('classic').run(browseMessages, input)).toEqual(failure('invalid'))
})

test.each([false, true])('a long page has each message once (newest first: %s)', async (isBackwards) => {
  const { source, browse } = setUp('classic', plainMessages(300))

  expect(indexesOf(await browse({ isBackwards, count: 500 }))).toEqual(
    isBackwards ? source.indexes.reverse() : source.indexes,
  )
})

test('a slow scan lets other work run, and omits a message that is consumed meanwhile', async () => {
  const { source, clock, browse } = setUp('classic')
  source.onRead = () => {
    clock.elapsedMs += 20
  }
  setImmediate(() => source.messages.delete(5))

  expect(indexesOf(await browse())).toEqual([1, 2, 3, 4])
})

test('a search by time skips no message when another one is consumed during the search', async () => {
  const { source, browse } = setUp('classic')
  source.onRead = (index) => index === 3 && source.messages.delete(3)

  expect(indexesOf(await browse({ from: iso(2000) }))).toEqual([2, 4, 5])
})

test('a queue that is deleted before the request arrives has no messages', async () => {
  const { place, record, source, run, browse } = setUp('classic')
  succeeded(place.app.do({ kind: 'deleteQueue', vhost: '/', name: 'q', uid: record.uid, force: false }))
  source.isLed = false

  expect(await browse()).toMatchObject({ items: [], end: true })
  expect(await run(readMessageBody, { index: 1, from: 0 })).toEqual(ok(null))
})

test('an unacknowledged message names its consumer on another node', async () => {
  const { place, record, browse } = setUp('classic', [{ state: 'unacked' }, {}])
  const peer = addPeer(place)
  peer.app.clients.forEachUnacked = (_uid, visit) =>
    visit({ index: 1, channelName: 'ch', consumerTag: 'tag', user: 'ann', unackedMs: 7 })

  expect((await browse()).items).toMatchObject([
    { state: 'unacked', held_by: { channel: 'ch', consumer_tag: 'tag', user: 'ann', held_ms: 7 } },
    { state: 'ready', held_by: null },
  ])
  expect(await runAction(peer, findHolders, { uid: record.uid, indexes: [2] }), 'only the requested messages').toEqual(
    ok([]),
  )
})

test('an exception while a message is inspected rejects the request', async () => {
  await expect(peekMessage(setUp('classic').source, 1, () => JSON.parse('{'))).rejects.toThrow(SyntaxError)
})

test.each([
  [null, []],
  [8, ['continue with --from 8']],
])('ctl explains how to continue after a page whose next index is %s', (next, warnings) => {
  expect(pageRows({ items: [], next, scanned: 7 }).warnings).toEqual(containing(warnings))
})

describe('a stream', () => {
  test.each([
    ['status', showMessage, { index: 1 }],
    ['status', readMessageBody, { index: 1, from: 0 }],
    ['resolve', browseMessages, { from: iso(0) }],
  ])('is unavailable if its %s request fails (%#)', async (request, action, input) => {
    const { source, run } = setUp('stream')
    source[request] = (...given) => given.at(-1)(fail({ kind: 'unavailable' }))

    expect(await run(action, input)).toEqual(failure('unavailable', 'no leader'))
  })

  test('is browsed from the middle of a sub-batch in both directions', async () => {
    const { source, browse } = setUp('stream', [])
    source.addChunk(subBatch(['a', 'b', 'c'].map(dataSection)), 3)

    expect((await browse({ from: '2' })).items).toMatchObject([
      { index: 2, payload: 'b' },
      { index: 3, payload: 'c' },
    ])
    expect(indexesOf(await browse({ from: '2', isBackwards: true }))).toEqual([2, 1])
  })

  test('reports an unreadable sub-batch, and closes its reader', async () => {
    const { source, run } = setUp('stream', [])
    source.addChunk(subBatch(['not gzip'], 1))

    expect(await run(browseMessages)).toEqual(failure('unavailable', 'sub-batch at offset 1 is unreadable'))
    expect(source.openReaders).toBe(0)
  })

  test('that is deleted during the scan ends the page', async () => {
    const { source, browse } = setUp('stream')
    source.onRead = () => {
      source.isDeleted = true
    }

    expect(indexesOf(await browse())).toEqual([1])
  })
})

test.each(['classic', 'stream'])('browsing a %s queue backwards from a time omits later messages', async (type) => {
  expect(indexesOf(await setUp(type).browse({ from: iso(2500), isBackwards: true }))).toEqual([2, 1])
})

test('the refusal of an unreadable start names the accepted forms', async () => {
  expect(await setUp('classic').run(browseMessages, { from: 'yesterday' })).toEqual(
    failure('invalid', 'a message index or an ISO 8601 time'),
  )
})

test('a slow search for the start time still returns a message', async () => {
  const { source, clock, browse } = setUp('classic')
  source.onRead = () => {
    clock.elapsedMs += SEARCH_MS + 1
  }

  expect(indexesOf(await browse({ from: iso(2000) }))).toEqual([2])
})

test('browsing a stream backwards does not skip a message that is larger than a page', async () => {
  const { browse } = setUp('stream', [{ body: 'x'.repeat(PAGE_BYTES_MAX) }])

  expect(indexesOf(await browse({ isBackwards: true, isBase64: true, truncate: PAGE_BYTES_MAX }))).toEqual([1])
})
