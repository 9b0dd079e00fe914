/** The commands of an open connection. They run on one channel of the session, which authorizes them. */
import type { FieldTable } from '@warren/codec'
import {
  type ChannelSink,
  type CreateChannel,
  causeOf,
  type SessionChannel,
  type SessionError,
  type StreamRequests,
  type StreamState,
  toAmqpError,
} from '@warren/session'
import { ANNOUNCED_KEYS, Code, Key, ProtocolError, RESPONSE_BIT, versionMax } from '../wire/commands.ts'
import { type FieldReader, malformed } from '../wire/field-reader.ts'
import type { PublishItems } from '../wire/publish-items.ts'
import { responseCode } from '../wire/response-code.ts'
import type { CommandHost } from './command-host.ts'
import { Publishers } from './publishers.ts'
import { streamArguments } from './stream-arguments.ts'
import { Subscriptions } from './subscriptions.ts'

const STATE_CODES: Readonly<Record<StreamState, number>> = {
  available: Code.ok,
  missing: Code.streamDoesNotExist,
  unavailable: Code.streamNotAvailable,
}
const NO_LEADER = 0xffff

export class StreamCommands implements ChannelSink {
  readonly #host: CommandHost
  readonly #channel: SessionChannel
  readonly #streams: StreamRequests
  readonly #publishers: Publishers
  readonly #subscriptions: Subscriptions
  /** The streams whose MetadataUpdate waits for the response to a deletion. */
  readonly #endedStreams: string[] = []
  /** Set while the connection waits for a request. */
  #resume: (() => void) | undefined = undefined

  constructor(host: CommandHost, createChannel: CreateChannel) {
    const endStream = (stream: string, code: number): void => this.#endStream(stream, code)
    this.#host = host
    this.#channel = createChannel(0, this)
    this.#streams = this.#channel.streams
    this.#publishers = new Publishers(host, this.#streams, endStream)
    this.#subscriptions = new Subscriptions(host, this.#streams, endStream)
  }

  get hasSubscriptions(): boolean {
    return this.#subscriptions.count > 0
  }

  /** Hot path. */
  publish(items: PublishItems): void {
    this.#publishers.publish(items)
    this.#waitIfBusy()
  }

  receive(key: number, fields: FieldReader): void {
    const { responder } = this.#host
    if (key === Key.credit) this.#subscriptions.credit(fields.u8(), fields.u16())
    else if (key === (Key.consumerUpdate | RESPONSE_BIT)) this.#subscriptions.updateAnswered(fields)
    else if (key === Key.publish) throw malformed('Publish has no item count')
    else if (key === Key.storeOffset) {
      responder.begin(key, undefined)
      this.#streams.storeOffset({ name: fields.string(), stream: fields.string() }, fields.exactU64())
    } else {
      responder.begin(key, fields.u32())
      if (!this.#clientRequest(key, fields) && !this.#topologyRequest(key, fields))
        throw new ProtocolError(Code.unknownFrame, `unknown command ${key}`)
    }
    this.#waitIfBusy()
  }

  tick(nowMs: number): void {
    this.#publishers.tick()
    this.#subscriptions.tick(nowMs)
  }

  close(): void {
    this.#publishers.close()
  }

  outputDrained(): void {
    this.#streams.outputDrained()
  }

  ready(): void {
    const resume = this.#resume
    if (resume === undefined) return
    this.#resume = undefined
    this.#sendMetadataUpdates()
    resume()
  }

  refused(error: SessionError): void {
    const { broker, client, responder } = this.#host
    const code = responseCode(error)
    responder.code(code)
    // Clients probe for streams, so a missing one is not worth a line.
    if (code === Code.streamDoesNotExist) return
    const reason = error.kind === 'internal' ? { error: error.cause } : { reason: toAmqpError(error).text }
    broker.services.channelLog.warn('stream request refused', {
      connection: client.name,
      command: responder.key,
      ...reason,
    })
  }

  aborted(error: SessionError): void {
    this.#host.fail(responseCode(error), toAmqpError(error).text, causeOf(error))
  }

  /** Streams return no messages. */
  returned(): void {}

  #waitIfBusy(): void {
    if (this.#channel.isBusy) this.#resume ??= this.#host.pause()
  }

  /** The requests of publishers and consumers. Returns false for any other. */
  #clientRequest(key: number, fields: FieldReader): boolean {
    const { responder } = this.#host
    const streams = this.#streams
    switch (key) {
      case Key.declarePublisher:
        this.#publishers.declare(fields)
        return true
      case Key.deletePublisher:
        this.#publishers.delete(fields.u8())
        return true
      case Key.subscribe:
        this.#subscriptions.subscribe(fields)
        return true
      case Key.unsubscribe:
        this.#subscriptions.unsubscribe(fields.u8())
        return true
      case Key.querySequence:
        streams.tracked('sequence', { name: fields.string(), stream: fields.string() }, (sequence) =>
          responder
            .ok()
            .i64(sequence ?? 0)
            .send(),
        )
        return true
      case Key.queryOffset:
        streams.tracked('offset', { name: fields.string(), stream: fields.string() }, (offset) =>
          offset === undefined ? responder.code(Code.noOffset) : responder.ok().i64(offset).send(),
        )
        return true
      case Key.streamStats:
        this.#statistics(fields.string())
        return true
      case Key.commandVersions:
        this.#exchangeVersions(fields)
        return true
      default:
        return false
    }
  }

  /** The requests that create, delete and find streams. Returns false for any other. */
  #topologyRequest(key: number, fields: FieldReader): boolean {
    const { responder } = this.#host
    const streams = this.#streams
    const done = (): void => responder.code(Code.ok)
    const created = (isNew: boolean): void => responder.code(isNew ? Code.ok : Code.streamAlreadyExists)
    const found = (names: readonly string[]): void => responder.ok().strings(names).send()
    switch (key) {
      case Key.create:
        streams.create(fields.string(), this.#readSettings(fields), created)
        return true
      case Key.delete:
        streams.delete(fields.string(), done)
        return true
      case Key.metadata:
        this.#metadata(fields.lastList(() => fields.string()))
        return true
      case Key.route:
        streams.route(fields.text(), fields.string(), found)
        return true
      case Key.partitions:
        streams.partitions(fields.string(), found)
        return true
      case Key.createSuperStream: {
        const [name, partitions, bindingKeys] = [fields.string(), fields.strings(), fields.strings()]
        const settings = this.#readSettings(fields)
        streams.createSuperStream({ name, partitions, bindingKeys, arguments: settings }, created)
        return true
      }
      case Key.deleteSuperStream:
        streams.deleteSuperStream(fields.string(), done)
        return true
      default:
        return false
    }
  }

  #readSettings(fields: FieldReader): FieldTable {
    const { broker, client } = this.#host
    return streamArguments(fields.properties(), (setting, value) =>
      broker.services.channelLog.warn('invalid stream setting ignored', { connection: client.name, setting, value }),
    )
  }

  #exchangeVersions(fields: FieldReader): void {
    const versions = fields.lastList(() => ({ key: fields.u16(), min: fields.u16(), max: fields.u16() }))
    this.#subscriptions.deliverVersion = versions.some(({ key, max }) => key === Key.deliver && max >= 2) ? 2 : 1
    const frame = this.#host.responder.ok()
    frame.list(ANNOUNCED_KEYS, (key) => frame.u16(key).u16(1).u16(versionMax(key))).send()
  }

  #statistics(stream: string): void {
    this.#streams.status(stream, ({ firstOffset, endOffset, lastChunkOffset, committed }) => {
      const isEmpty = firstOffset >= endOffset
      const statistics = Object.entries({
        first_chunk_id: isEmpty ? -1 : firstOffset,
        last_chunk_id: isEmpty ? -1 : lastChunkOffset,
        committed_chunk_id: isEmpty ? -1 : committed.chunkOffset,
        committed_offset: isEmpty ? -1 : committed.endOffset - 1,
      })
      const frame = this.#host.responder.ok()
      frame.list(statistics, ([name, value]) => frame.string(name).i64(value)).send()
    })
  }

  /**
   * Names this node as the leader of every stream, and as a replica once for each other node. Behind a load balancer a
   * client reconnects until it reaches the node that it was told, and the number of replicas decides how often it tries.
   * Each replica has a reference of its own, because the JavaScript client counts a repeated one once.
   */
  #metadata(names: readonly string[]): void {
    const { responder, address } = this.#host
    this.#streams.locate(names, (streams, runningNodes) => {
      const nodes = Array.from({ length: Math.max(1, runningNodes) }, (_, reference) => reference)
      const replicas = nodes.slice(1)
      const frame = responder.start()
      frame.list(nodes, (reference) => frame.u16(reference).string(address.host).u32(address.port))
      frame.list(streams, ({ name, state }) => {
        const isAvailable = state === 'available'
        frame
          .string(name)
          .u16(STATE_CODES[state])
          .u16(isAvailable ? 0 : NO_LEADER)
        frame.list(isAvailable ? replicas : [], (reference) => frame.u16(reference))
      })
      frame.send()
    })
  }

  /** After MetadataUpdate, a client declares its publishers and subscriptions of the stream again. */
  #endStream(stream: string, code: number): void {
    this.#subscriptions.end(stream)
    this.#publishers.end(stream, code)
    this.#endedStreams.push(stream)
    // The Python client closes the connection when its last stream ends, and would never read the response.
    const { key } = this.#host.responder
    if (!this.#channel.isBusy || (key !== Key.delete && key !== Key.deleteSuperStream)) this.#sendMetadataUpdates()
  }

  #sendMetadataUpdates(): void {
    for (const stream of this.#endedStreams.splice(0))
      this.#host.frames.command(Key.metadataUpdate).u16(Code.streamNotAvailable).string(stream).send()
  }
}
