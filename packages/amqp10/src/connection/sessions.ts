/** The sessions of an open connection, by channel number. */
import { type SessionError, whenAll } from '@warren/session'
import { ConnectionError, failureOf } from '../frames/errors.ts'
import { Code, errorValue, readBegin, readFields, uint } from '../frames/performatives.ts'
import { LinkSession, type SessionOwner } from './link-session.ts'

export class LinkSessions {
  readonly #owner: SessionOwner
  readonly #sessions = new Map<number, LinkSession>()
  /** Channels whose begin was refused, until the client has sent its end. */
  readonly #refused = new Set<number>()
  /** The channel whose begin waits for the channel limits. */
  #beginning = 0
  #lastTransactionId = 0
  #tokenRenewed: ((error: SessionError | undefined) => void) | undefined = undefined

  constructor(owner: Omit<SessionOwner, 'nextTransactionId' | 'attachBytes' | 'sessionEnded' | 'renewToken'>) {
    this.#owner = {
      ...owner,
      nextTransactionId: () => {
        this.#lastTransactionId = (this.#lastTransactionId % 0x7fffffff) + 1
        return this.#lastTransactionId
      },
      attachBytes: () => [...this.all()].reduce((sum, { attachBytes }) => sum + attachBytes, 0),
      sessionEnded: (session) => this.#sessions.delete(session.number),
      renewToken: (token, done) => this.#renewToken(token, done),
    }
  }

  all(): Iterable<LinkSession> {
    return this.#sessions.values()
  }

  get hasWithheldFrames(): boolean {
    return [...this.all()].some((session) => session.incoming.hasWithheldFrames)
  }

  /** Hot. `code` is the descriptor of the frame's performative. */
  receive(channel: number, code: number, buffer: Buffer, start: number, end: number): void {
    const session = this.#sessions.get(channel)
    if (code === Code.begin && session !== undefined)
      this.#beginAgain(session, Buffer.from(buffer.subarray(start, end)))
    else if (code === Code.begin) this.#begin(channel, buffer, start, end)
    else if (session !== undefined) session.incoming.receive(buffer, start, end)
    else if (!this.#refused.has(channel))
      throw new ConnectionError('illegal-state', `channel ${channel} has no session`)
    else if (code === Code.end) this.#refused.delete(channel)
  }

  /** The refusal of a begin or of a token. */
  refused(error: SessionError): void {
    if (error.kind === 'secretRefused') {
      this.#tokenRenewed?.(error)
      return
    }
    const { frames } = this.#owner
    const channel = this.#beginning
    this.#refused.add(channel)
    frames.performative(channel, Code.begin, [{ type: 'ushort', value: channel }, uint(0), uint(0), uint(0)])
    frames.performative(channel, Code.end, [errorValue(failureOf(error))])
  }

  /** Calls `done` when every session has processed the frames that it has received. */
  finish(done: () => void): void {
    whenAll([...this.all()], (session, idle) => session.incoming.whenProcessed(idle), done)
  }

  /** All links stop before any message is requeued, so that none receives what another returns. */
  closedByClient(): void {
    for (const session of this.all()) session.closedByClient()
    for (const session of this.all()) session.requeueUnsettled()
  }

  terminate(): void {
    for (const session of this.all()) session.terminate()
    this.#sessions.clear()
  }

  #begin(channel: number, buffer: Buffer, start: number, end: number): void {
    const { config, session, workspace } = this.#owner
    const reader = workspace.reader.reset(buffer, start, end)
    reader.descriptor()
    const begin = readBegin(readFields(reader))
    if (channel >= config.sessionsMax)
      throw new ConnectionError(
        'connection:framing-error',
        `channel ${channel} exceeds the limit of ${config.sessionsMax} sessions`,
      )
    this.#refused.delete(channel)
    this.#beginning = channel
    session.admitChannel((create) => this.#sessions.set(channel, new LinkSession(this.#owner, channel, begin, create)))
  }

  /** A client may reuse a channel as soon as it has sent its end, so the input waits for the old session. */
  #beginAgain(session: LinkSession, frame: Buffer): void {
    const { number, tasks } = session
    this.#owner.client.wait<void>(
      (resume) => tasks.add(() => session.incoming.whenProcessed(resume)),
      () => {
        if (this.#sessions.has(number)) throw new ConnectionError('illegal-state', `channel ${number} is in use`)
        this.#begin(number, frame, 0, frame.length)
      },
    )
  }

  #renewToken(token: string, done: (error: SessionError | undefined) => void): void {
    if (this.#tokenRenewed !== undefined) {
      done({ kind: 'secretRefused', reason: 'another token is being checked' })
      return
    }
    this.#tokenRenewed = (error) => {
      this.#tokenRenewed = undefined
      done(error)
    }
    this.#owner.client.login.renewSecret(token, () => this.#tokenRenewed?.(undefined))
  }
}
