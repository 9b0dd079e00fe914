import { NodeMemory } from '@warren/resources'
import { expect, test, vi } from 'vitest'
import { described, encode } from '../../test-support/test-client.ts'
import { Code } from '../frames/performatives.ts'
import { Workspace } from '../links/link-host.ts'
import { LinkSession } from './link-session.ts'
import { FRAME_OVERHEAD_BYTES } from './withheld-frames.ts'

const FLOW = encode(described('flow', [0, 1, 0, 1]))
const END = encode(described('end'))
const ABORT = { kind: 'internal', cause: new Error('aborted') }

/** A session whose channel the test controls. `sent` has the frames after the begin. */
function start() {
  const sent = []
  const scheduled = []
  const account = new NodeMemory().open()
  const owner = {
    config: { linksMax: 1 },
    workspace: new Workspace(),
    broker: { services: { config: {}, timers: { soon: (run) => scheduled.push(run) }, channelLog: { error() {} } } },
    client: { record() {}, recordClose() {}, reading: { backlogChanged: vi.fn() } },
    session: { account, lease: (use) => account.lease(use) },
    frames: { performative: (_channel, code) => sent.push(code), flow: () => sent.push(Code.flow) },
    raise: vi.fn(),
    sessionEnded: vi.fn(),
  }
  const channel = { isBusy: false, enableConfirms() {}, release: vi.fn(), close: vi.fn((done) => done()) }
  const begin = { nextOutgoingId: 0, incomingWindow: 1, outgoingWindow: 1, handleMax: 0 }
  const session = new LinkSession(owner, 0, begin, () => channel)
  sent.length = 0

  const receive = (frame) => session.incoming.receive(frame, 0, frame.length)
  const nextTurn = () => {
    for (const run of scheduled.splice(0)) run()
  }
  return { session, owner, channel, sent, receive, nextTurn }
}

test('a commit with an unknown outcome ends the connection, because a rejection would mean a rollback', () => {
  const { session, owner } = start()
  session.onRefusal = vi.fn()

  session.refused({ kind: 'commitUnknown', reason: 'the leader is unreachable' })

  expect(owner.raise).toHaveBeenCalledWith(expect.objectContaining({ condition: 'internal-error' }))
  expect(session.onRefusal).not.toHaveBeenCalled()
})

test('a bug in the handling of a refusal ends the connection', () => {
  const { session, owner } = start()
  const bug = new TypeError('bug')
  session.onRefusal = vi.fn().mockImplementationOnce(() => {
    throw bug
  })

  session.refused({ kind: 'messageTooLarge', bytes: 2, max: 1 })

  expect(owner.raise).toHaveBeenCalledWith(bug)
})

test('an aborted channel is released instead of closed, and its session ends once', () => {
  const { session, owner, channel, sent, receive, nextTurn } = start()

  session.aborted(ABORT)
  receive(END)
  receive(END)
  nextTurn()

  expect(sent).toEqual([Code.end])
  expect(channel.release).toHaveBeenCalled()
  expect(channel.close).not.toHaveBeenCalled()
  expect(owner.sessionEnded).toHaveBeenCalledTimes(1)
})

test('a session that has failed closes its channel once, and sends no second end', () => {
  const { session, channel, sent, receive } = start()

  receive(encode(described('flow', [0, 1, 0, 1, 9]))) // Handle 9 is not attached.
  receive(END)
  session.aborted(ABORT)

  expect(sent).toEqual([Code.end])
  expect(channel.close).toHaveBeenCalledTimes(1)
})

test('each change of the backlog is reported to the connection', () => {
  const { session, owner, channel, receive } = start()
  const bytes = FLOW.length + FRAME_OVERHEAD_BYTES
  channel.isBusy = true

  receive(FLOW)
  receive(FLOW)
  channel.isBusy = false
  session.ready()

  expect(owner.client.reading.backlogChanged.mock.calls.map(([, held]) => held)).toEqual([bytes, 2 * bytes, bytes, 0])
})

test('a terminated session drops its backlog, and neither sends nor uses its channel', () => {
  const { session, owner, channel, sent, receive, nextTurn } = start()
  channel.isBusy = true
  receive(END)

  session.terminate()
  channel.isBusy = false
  nextTurn()
  session.sendFlow(undefined)

  expect(sent).toEqual([])
  expect(session.isChannelOpen).toBe(false)
  expect(owner.raise).not.toHaveBeenCalled()
  expect(owner.session.account.bytesOf('input')).toBe(0)
})
