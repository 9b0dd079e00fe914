/**
 * A session with one channel for the user of an HTTP request, with promises in place of callbacks. It has the same
 * permissions, limits and errors as any client, and is listed as a connection while it is open.
 */
import { toAmqpError } from '@warren/amqp'
import type { Principal } from '@warren/auth'
import {
  ByteWriter,
  type ContentParts,
  contentBitsOffset,
  encodeContent,
  encodeContentHeader,
  encodeTable,
  type FieldTable,
  FRAME_BYTES_DEFAULT,
  longstr,
  PUBLISH_MANDATORY,
  ReplyCode,
  replyText,
} from '@warren/codec'
import { inputUnits, type Log, present, type Scheduler, type Timers } from '@warren/kernel'
import { type Problem, sentence } from '@warren/model'
import { type AppControl, markRefusalRecorded, siteRefusal } from '@warren/operations'
import {
  type ClientConnection,
  type ConnectionSink,
  type Session,
  type SessionChannel,
  type SessionError,
  sessionErrorProblems,
} from '@warren/session'
import { noPermissionsIn } from '../access/caller.ts'
import type { Call } from '../endpoint/call.ts'
import { accessRefused, badRequest, type HttpError, missing, notSubmitted, unavailable } from '../http/http-error.ts'

const HTTP = { name: 'http', metricsLabel: 'http' }
/** For a change of the topology, which an operator needs most when clients have used up the limits. */
const UNLIMITED_HTTP = { ...HTTP, isExemptFromConnectionLimits: true, isExemptFromChannelRules: true } as const
const SHORT_BYTES_MAX = 255
/** A smaller message is copied, so that the pool can reuse its memory. */
const PINNED_BYTES_MIN = 1_048_576
/** The broker has its own deadlines for other nodes, but an alarm can block a publish indefinitely. */
const RESPONSE_MS = 30_000
const NO_TRAFFIC = { receivedBytes: 0, receivedCount: 0, sentBytes: 0, sentCount: 0, sendPending: 0 }
const CLIENT_PROPERTIES = [{ name: 'product', value: longstr('Warren HTTP API') }]

/** The HTTP API reports the broker's errors with AMQP's reply codes and texts, as RabbitMQ does. */
export class BrokerRefusal extends Error {
  override readonly name = 'BrokerRefusal'
  readonly code: number
  readonly kind: SessionError['kind'] | undefined
  /** The text without the name of the reply code. */
  readonly explanation: string
  readonly problems: readonly Problem[]

  constructor(code: number, text: string, error?: SessionError, explanation = text) {
    super(text)
    this.explanation = explanation
    this.code = code
    this.kind = error?.kind
    this.problems = error === undefined ? [{ text: sentence(text) }] : sessionErrorProblems(error)
  }
}

interface HttpLogin {
  readonly user: Principal
  readonly vhost: string
  readonly peerHost: string
  /** The session does not count towards the limits on connections and channels. */
  readonly isUnlimited?: boolean
}

type RequestFields = { readonly arguments?: FieldTable; readonly [name: string]: unknown }

type ServingBroker = NonNullable<AppControl['servingBroker']>

export class HttpSession {
  /** The sequence numbers of the publishes that were returned as unroutable. */
  readonly returned = new Set<number>()
  readonly #timers: Timers
  readonly #broker: ServingBroker
  readonly #scheduler: Scheduler
  readonly #log: Log
  readonly #connection: ClientConnection
  /** Properties and arguments must fit one frame, so that AMQP clients can receive or repeat them. */
  readonly #frameMax: number
  #session: Session | undefined
  #channel: SessionChannel | undefined
  #failure: BrokerRefusal | undefined
  #isPaused = false
  /** Re-evaluates the condition of the current `until`. */
  #check: (() => void) | undefined

  private constructor(broker: ServingBroker, { peerHost, isUnlimited = false }: HttpLogin) {
    const { timers, config, log } = broker.services
    this.#log = log
    this.#timers = timers
    this.#scheduler = broker.turn.scheduler
    this.#broker = broker
    this.#frameMax = Math.min(config.frameMax || FRAME_BYTES_DEFAULT, FRAME_BYTES_DEFAULT)
    const pause = (isPaused: boolean): void => {
      this.#isPaused = isPaused
      this.notify()
    }
    const transport = {
      facts: { peerHost, peerPort: 0, host: peerHost, port: 0 },
      pauseReading: () => pause(true),
      resumeReading: () => pause(false),
      destroy: () => this.#end('the broker closed the connection'),
    }
    const tuning = { channelMax: config.channelMax, frameMax: this.#frameMax, heartbeatSeconds: 0 }
    const sink: ConnectionSink = {
      output: { hasCapacity: () => true, isFull: () => false },
      refused: (error) => this.#refused(error),
      // No input is buffered here, so pausing the transport is enough.
      holdInput() {},
      resumeInput() {},
      blocked() {},
      forceClose: (reason, cause) => {
        this.#connection.recordClose(cause, reason)
        this.#end(replyText(ReplyCode.connectionForced, reason))
      },
      tick: () => false,
      facts: () => ({ state: 'running', clientProperties: CLIENT_PROPERTIES, ...tuning, ...NO_TRAFFIC }),
    }
    this.#connection = broker.connect(isUnlimited ? UNLIMITED_HTTP : HTTP, transport, sink)
  }

  /**
   * The caller closes the session. This and the other asynchronous methods reject with a `BrokerRefusal`, except that a
   * user without permissions in the vhost gets status 401 on every route, as in RabbitMQ.
   */
  static async open(app: AppControl, login: HttpLogin): Promise<HttpSession> {
    const { servingBroker } = app
    const refusal = servingBroker === undefined ? siteRefusal(app) : undefined
    if (refusal !== undefined) throw notSubmitted(refusal)
    if (servingBroker === undefined)
      throw new BrokerRefusal(
        ReplyCode.connectionForced,
        'CONNECTION_FORCED - the node does not accept client connections',
      )
    const session = new HttpSession(servingBroker, login)
    try {
      await session.#open(login)
      return session
    } catch (error) {
      session.close()
      throw session.#failure?.kind === 'vhostAccessRefused'
        ? accessRefused().explained(noPermissionsIn(login.vhost))
        : error
    }
  }

  /** Requeues the unacknowledged messages, and fails a request that still waits. */
  close(): void {
    this.#failure ??= new BrokerRefusal(ReplyCode.connectionForced, 'the broker closed the connection')
    this.#connection.release()
    this.notify()
  }

  /** Makes one request on the channel. `names` are checked against AMQP's size limits first. */
  request<Value = void>(
    names: RequestFields,
    run: (channel: SessionChannel, done: (value: Value) => void) => void,
  ): Promise<Value> {
    checkLengths(names)
    const table = new ByteWriter()
    encodeTable(names.arguments ?? [], table)
    if (table.length > this.#frameMax)
      throw new BrokerRefusal(400, `arguments exceed the limit of ${this.#frameMax} bytes`)
    return this.#call((done) => run(present(this.#channel, 'an open session has a channel'), done))
  }

  /**
   * Returns the delivered content, which stays unchanged. A large one is pinned instead of copied. The pin is never
   * removed, so the garbage collector frees the memory once the response has been sent (POOL-1).
   */
  keep(source: Buffer, start: number, end: number): Buffer {
    if (end - start < PINNED_BYTES_MIN) return Buffer.from(source.subarray(start, end))
    return this.#broker.directory.messageLog.buffers.hold(source, start, end)
  }

  /** Why the broker would refuse the content of this message; undefined if it would accept it. */
  contentRefusal({ properties, body }: ContentParts): string | undefined {
    const header = new ByteWriter()
    encodeContentHeader(properties, body.length, 0, header)
    if (header.length > this.#frameMax) return `properties and headers exceed the limit of ${this.#frameMax} bytes`
    const error = this.#session?.checkContent(properties, body.length)
    return error === undefined ? undefined : toAmqpError(error).text
  }

  /**
   * Publishes as mandatory. It resolves once the channel has taken the message, which may still wait for its turn.
   * Closing the session discards such a message, so the caller must await a confirm or another request.
   */
  async publish(message: ContentParts): Promise<void> {
    const { exchange, routingKey, properties } = message
    checkLengths({ exchange, routingKey, ...properties })
    const writer = new ByteWriter()
    encodeContent(message, writer)
    const bits = contentBitsOffset(writer.buffer, 0)
    writer.buffer[bits] = PUBLISH_MANDATORY
    await this.#whenReady(() => this.#channel?.publisher.publish(writer.buffer, 0, bits, writer.length), writer.length)
  }

  /** Call it when the condition of `until` may have changed. */
  notify(): void {
    this.#check?.()
  }

  /** Waits until `isDone`. A timeout ends the session. */
  async until(isDone: () => boolean): Promise<void> {
    if (await this.within(RESPONSE_MS, isDone)) return

    const blockReason = this.#session?.isBlocked === true ? this.#session.alarmReason : undefined
    const reason =
      blockReason === undefined ? this.#session?.throttle.reason : `a resource alarm blocks publishing: ${blockReason}`
    const cause = reason === undefined ? '' : `, because ${reason}`
    this.#end(`the broker did not respond within ${RESPONSE_MS} ms${cause}`)
    throw this.#failure
  }

  /** Resolves to whether `isDone` became true in time. One caller waits at a time. */
  within(waitMs: number, isDone: () => boolean): Promise<boolean> {
    return new Promise((resolve, reject) => {
      const late = this.#timers.after(waitMs, () => resolve(false))
      this.#check = () => {
        if (isDone()) resolve(true)
        else if (this.#failure !== undefined) reject(this.#failure)
        else return
        late.cancel()
      }
      this.#check()
    })
  }

  async #open({ user, vhost }: HttpLogin): Promise<void> {
    checkLengths({ virtualHost: vhost })
    this.#connection.login.assumeUser('PLAIN', user)
    const session = await this.#call<Session>((done) => this.#connection.openSession(vhost, done))
    this.#session = session
    const sink = {
      ready: () => this.notify(),
      refused: (error: SessionError) => this.#refused(error),
      aborted: (error: SessionError) => this.#refused(error),
      returned: (seqNo: number) => void this.returned.add(seqNo),
    }
    this.#channel = await this.#call<SessionChannel>((done) => session.admitChannel((create) => done(create(1, sink))))
  }

  async #call<Value>(start: (done: (value: Value) => void) => void): Promise<Value> {
    const results: Value[] = []
    await this.#whenReady(() =>
      start((value) => {
        results.push(value)
        this.notify()
      }),
    )
    await this.until(() => results.length > 0)
    return results[0] as Value // The array is not empty.
  }

  /**
   * Runs `action` in the same step as the check, because the session can end between two steps. It is charged like a
   * client's input of `bytes`, and the channel is busy whenever the connection has used up its share of a turn.
   */
  async #whenReady(action: () => void, bytes = 0): Promise<void> {
    const isReady = (): boolean => this.#failure === undefined && !this.#isPaused && this.#channel?.isBusy !== true
    while (!isReady()) await this.until(isReady)
    this.#scheduler.runAs(this.#connection.work, () => {
      this.#scheduler.charge(inputUnits(bytes))
      action()
    })
  }

  /** As in AMQP, any error ends the channel. Aborting it first announces the confirms that have already settled. */
  #refused(error: SessionError): void {
    if (error.kind === 'internal')
      this.#log.error('connection crashed', { connection: this.#connection.name, error: error.cause })
    const { code, text, explanation } = toAmqpError(error)
    this.#channel?.abort()
    this.#failure ??= new BrokerRefusal(code, text, error, explanation)
    this.notify()
  }

  #end(text: string): void {
    this.#channel?.abort()
    this.#failure ??= new BrokerRefusal(ReplyCode.connectionForced, text)
    this.notify()
    this.#timers.soon(() => this.close())
  }
}

/** Names and keys are short strings (AMQP 0-9-1 §4.2.5.3); a truncated one would name something else. */
function checkLengths(fields: object): void {
  for (const [name, value] of Object.entries(fields)) {
    const bytes = typeof value === 'string' ? Buffer.byteLength(value) : 0
    if (bytes > SHORT_BYTES_MAX)
      throw new BrokerRefusal(400, `${name} should be less than 255 bytes, actually was ${bytes}\n`)
  }
}

/** Runs `work` in a session of the request's user. `refuse` turns the broker's error into the response. */
export async function asUser<Value>(
  call: Call,
  work: (session: HttpSession) => Promise<Value>,
  refuse: (refusal: BrokerRefusal) => HttpError = definitionRefused,
  isUnlimited = false,
): Promise<Value> {
  let session: HttpSession | undefined
  try {
    session = await openSession(call, isUnlimited)
    return await work(session)
  } catch (error) {
    if (!(error instanceof BrokerRefusal)) throw error
    // A session that was closed may have submitted its request, but one that did not open has not.
    const closed = session === undefined ? notSubmitted : unavailable
    const response = error.code === ReplyCode.connectionForced ? closed(error.message) : refuse(error)
    throw response.explained(...error.problems)
  } finally {
    session?.close()
  }
}

/** Makes a single request, as `HttpSession.request` does, even at a connection limit. */
export async function requestAsUser(
  call: Call,
  names: RequestFields,
  run: (channel: SessionChannel, done: () => void) => void,
): Promise<void> {
  const request = async (session: HttpSession): Promise<void> => {
    try {
      await session.request(names, run)
    } catch (error) {
      // Only an error of the channel has a kind, and the channel has added it to the history of changes.
      if (error instanceof BrokerRefusal && error.kind !== undefined) markRefusalRecorded()
      throw error
    }
  }
  await asUser(call, request, definitionRefused, true)
}

/** For a session that outlives the request. The caller closes it. */
export function openSession(
  { app, caller: { user, peerHost }, vhost }: Call,
  isUnlimited = false,
): Promise<HttpSession> {
  return HttpSession.open(app, { user, vhost, peerHost, isUnlimited })
}

/** For declarations, deletions and bindings, whose responses omit the name of the reply code. */
export function definitionRefused({ code, message, explanation }: BrokerRefusal): HttpError {
  if (code === ReplyCode.connectionForced) return unavailable(message)
  if (code === ReplyCode.accessRefused) return accessRefused()
  return code === ReplyCode.notFound ? missing(explanation) : badRequest(explanation)
}
