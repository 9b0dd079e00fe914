/** Translates the methods of an open channel to session requests, and their results to replies. */
import {
  AmqpError,
  type BasicConsume,
  type ExchangeBind,
  type ExchangeUnbind,
  type Method,
  methodClassId,
  methodNumber,
  type QueueBind,
  type QueueDeclare,
  type QueueUnbind,
  ReplyCode,
  secondChannelOpen,
  unimplementedMethod,
} from '@warren/codec'
import { REPLY_QUEUE, stripLineBreaks } from '@warren/model'
import type { SessionChannel } from '@warren/session'
import type { ChannelWriter } from './channel-writer.ts'

/** The direct reply-to pseudo-queue and the reply addresses; declaring one does not make it the last queue. */
const REPLY_PREFIX = REPLY_QUEUE

/** Sends the response, unless the method has no-wait set. */
type Reply = (response: Method) => void

export class Methods {
  /** The client has asked for confirms. */
  isConfirming = false
  readonly #channel: SessionChannel
  readonly #writer: ChannelWriter
  /** The queue that the empty name stands for: the last one declared on the channel. */
  #lastQueue = ''

  constructor(channel: SessionChannel, writer: ChannelWriter) {
    this.#channel = channel
    this.#writer = writer
  }

  /** Executes any method except a publish or a settlement. Throws protocol errors; session errors go to the sink. */
  execute(method: Method): void {
    const channel = this.#channel
    const reply = (response: Method): void => {
      if (!('noWait' in method && method.noWait)) this.#writer.method(response)
    }
    switch (method.kind) {
      case 'channel.open':
        throw secondChannelOpen()
      case 'channel.flow':
        if (!method.active) throw new AmqpError(ReplyCode.notImplemented, 'active=false')
        reply({ kind: 'channel.flow-ok', active: true })
        break
      case 'access.request':
        reply({ kind: 'access.request-ok', ticket: 1 })
        break
      case 'exchange.declare':
        channel.declareExchange(method, () => reply({ kind: 'exchange.declare-ok' }))
        break
      case 'exchange.delete':
        channel.deleteExchange(method, () => reply({ kind: 'exchange.delete-ok' }))
        break
      case 'exchange.bind':
      case 'exchange.unbind':
        this.#bindExchange(method, reply)
        break
      case 'queue.declare':
        this.#declareQueue(method, reply)
        break
      case 'queue.bind':
      case 'queue.unbind':
        this.#bindQueue(method, reply)
        break
      case 'queue.purge':
        channel.purgeQueue(this.#queueName(method.queue), (messageCount) =>
          reply({ kind: 'queue.purge-ok', messageCount }),
        )
        break
      case 'queue.delete': {
        const deletion = { ...method, queue: this.#queueName(stripLineBreaks(method.queue)) }
        channel.deleteQueue(deletion, (messageCount) => reply({ kind: 'queue.delete-ok', messageCount }))
        break
      }
      default:
        this.#executeBasic(method, reply)
    }
  }

  #executeBasic(method: Method, reply: Reply): void {
    const channel = this.#channel
    switch (method.kind) {
      case 'basic.qos':
        if (method.prefetchSize !== 0)
          throw new AmqpError(ReplyCode.notImplemented, `prefetch_size!=0 (${method.prefetchSize})`)
        channel.setPrefetch(method.prefetchCount, method.global)
        reply({ kind: 'basic.qos-ok' })
        break
      case 'basic.consume':
        this.#consume(method, reply)
        break
      case 'basic.cancel':
        channel.cancel(method.consumerTag, () => reply({ kind: 'basic.cancel-ok', consumerTag: method.consumerTag }))
        break
      case 'basic.get':
        channel.get(this.#queueName(method.queue), method.noAck, (message, tag) => this.#writer.got(message, tag))
        break
      case 'basic.recover':
      case 'basic.recover-async':
        if (!method.requeue) throw new AmqpError(ReplyCode.notImplemented, 'requeue=false')
        channel.recover()
        if (method.kind === 'basic.recover') reply({ kind: 'basic.recover-ok' })
        break
      case 'confirm.select':
        this.isConfirming = true
        channel.enableConfirms(this.#writer, () => reply({ kind: 'confirm.select-ok' }))
        break
      case 'tx.select':
        channel.enableTransactions(() => reply({ kind: 'tx.select-ok' }))
        break
      case 'tx.commit':
        channel.endTransaction('commit', () => reply({ kind: 'tx.commit-ok' }))
        break
      case 'tx.rollback':
        channel.endTransaction('rollback', () => reply({ kind: 'tx.rollback-ok' }))
        break
      default:
        throw unimplementedMethod(methodClassId(method.kind), methodNumber(method.kind))
    }
  }

  #declareQueue(method: QueueDeclare, reply: Reply): void {
    this.#channel.declareQueue(method, (declared) => {
      if (!declared.queue.startsWith(REPLY_PREFIX)) this.#lastQueue = declared.queue
      reply({ kind: 'queue.declare-ok', ...declared })
    })
  }

  #bindExchange(method: ExchangeBind | ExchangeUnbind, reply: Reply): void {
    const binding = { ...method, destination: { kind: 'exchange', name: method.destination } } as const
    const change = method.kind === 'exchange.bind' ? 'bind' : 'unbind'
    this.#channel.changeBinding(change, binding, () => reply({ kind: `exchange.${change}-ok` }))
  }

  #bindQueue(method: QueueBind | QueueUnbind, reply: Reply): void {
    const given = stripLineBreaks(method.queue)
    const name = this.#queueName(given)
    // With neither queue nor key, the key is also the name of the last queue (AMQP 0-9-1, queue.bind).
    const routingKey = given === '' && method.routingKey === '' ? name : method.routingKey
    const binding = { ...method, source: method.exchange, destination: { kind: 'queue', name }, routingKey } as const
    const change = method.kind === 'queue.bind' ? 'bind' : 'unbind'
    this.#channel.changeBinding(change, binding, () => reply({ kind: `queue.${change}-ok` }))
  }

  #consume(method: BasicConsume, reply: Reply): void {
    const consumerTag = method.consumerTag || this.#channel.newConsumerTag()
    const spec = { ...method, queue: this.#queueName(method.queue), consumerTag }
    this.#channel.subscribe(spec, this.#writer.consumer(consumerTag), () =>
      reply({ kind: 'basic.consume-ok', consumerTag }),
    )
  }

  #queueName(given: string): string {
    const name = given || this.#lastQueue
    if (name === '') throw new AmqpError(ReplyCode.notFound, 'no previously declared queue')
    return name
  }
}
