/** Connects `ProcessGuard` to real dials: its probe of an address, and the outcomes of the lanes' own dials. */
import type { DuplicateRefusal, ProbeProcess, ProbeResult, ProcessGuard } from '@warren/cluster'
import { HELLO_BYTES_MAX } from '../auth/handshake.ts'
import { EXECUTE_PATH } from '../streams/byte-stream.ts'
import { status } from '../wire/grpc-status.ts'
import { type DialCheck, dial, type NodeDialOptions } from './dial.ts'

/** Together with the time to connect, this is shorter than the dial timeout of the process that waits for the result. */
const ANSWER_MS = 2000

/** Makes only the handshake of ctl, which every release answers, also while its application is stopped. */
export function processProbe(dialOptions: () => Omit<NodeDialOptions, 'check' | 'queue'>): ProbeProcess {
  return (target, connectMs, done) => {
    let timer: NodeJS.Timeout | undefined
    const finish = (result: ProbeResult): void => {
      clearTimeout(timer)
      timer = undefined
      dialing.cancel()
      done(result)
    }
    const giveUpAfter = (delayMs: number, result: ProbeResult): void => {
      clearTimeout(timer)
      // The response may have arrived while this process was blocked, so pending input is read first.
      const own = setTimeout(() => setImmediate(() => timer === own && finish(result)), delayMs)
      timer = own
    }

    giveUpAfter(connectMs, { kind: 'absent' })
    const dialing = dial({
      ...dialOptions(),
      address: target,
      expectedId: target.id,
      path: EXECUTE_PATH,
      purpose: 'ctl',
      messageBytesMax: HELLO_BYTES_MAX,
      timeoutMs: 2 * (connectMs + ANSWER_MS), // The deadlines above come first.
      onConnect: () => timer !== undefined && giveUpAfter(ANSWER_MS, { kind: 'stalled' }),
      listener: {
        onFailed: () => finish({ kind: 'absent' }),
        onOpen: (stream, peer) => {
          stream.abort(status.CANCELLED, 'answered')
          finish({ kind: 'answered', peer })
        },
      },
    })
  }
}

export function dialCheckOf(guard: ProcessGuard, onDuplicate: (refusal: DuplicateRefusal) => void): DialCheck {
  return {
    checkLane: (peer) =>
      guard.admitDialled(peer) === 'accept'
        ? undefined
        : { kind: 'noAnswer', text: 'a second process has answered, while the first one is still connected' },
    onFailed(error, expectedId) {
      if (error.kind === 'duplicate') return onDuplicate(error)
      if (expectedId === undefined) return
      if (error.kind === 'notRunning') guard.dialFailed(expectedId, 'stopped')
      else guard.dialFailed(expectedId, error.kind === 'refused' ? 'exited' : 'failed')
    },
  }
}
