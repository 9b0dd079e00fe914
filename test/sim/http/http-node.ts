/**
 * One start of a node's application as programs meet it over HTTP: the endpoints of the API, their sessions, the tokens and the
 * whole broker are the real ones. What is left out is the HTTP server in front of them, with its logins.
 */

import { EventEmitter } from 'node:events'
import { fail, type NodeId, type NodeName, ok } from '@warren/kernel'
import type { Json } from '@warren/model'
import { type ActionInput, type AppControl, type settleTakenBatch, TakenMessages } from '@warren/operations'
import type { Broker } from '@warren/session'
import type { SimBroker } from '@warren/sim'
import type { Call } from '../../../packages/management/src/endpoint/call.ts'
import { HttpError } from '../../../packages/management/src/http/http-error.ts'
import { RESOURCES } from '../../../packages/management/src/route-table.ts'

export interface Request {
  readonly method: 'POST' | 'DELETE'
  readonly path: '/exchanges/:vhost/:name/messages' | '/queues/:vhost/:name/messages/take' | '/taken/:token'
  readonly parameters: Call['parameters']
  readonly body: object
  readonly user: string
}

export interface Response {
  readonly status: number
  readonly value: unknown
}

/** `hangUp`: the program waits no longer. */
export interface Served {
  readonly response: Promise<Response>
  hangUp(): void
}

const QUESTION = 'ctl'

export class HttpNode {
  readonly broker: Broker
  /** Requests that have no response yet. */
  serving = 0
  readonly #id: NodeId
  readonly #name: NodeName
  readonly #metadata: SimBroker['service']
  readonly #app: Pick<AppControl, 'timers' | 'taken' | 'servingBroker' | 'metadata' | 'askPeer'>
  readonly #host: SimBroker

  constructor(host: SimBroker) {
    const { id, service: metadata, timers } = host
    this.#host = host
    this.#id = id
    this.#name = `rabbit@${id}` as NodeName
    this.#metadata = metadata
    this.broker = host.broker
    const taken = new TakenMessages(timers)
    this.#app = {
      timers,
      taken,
      servingBroker: this.broker,
      askPeer: (peer, query, timeoutMs) => this.#askPeer(peer, query, timeoutMs),
      get metadata() {
        return metadata.current
      },
    }
    metadata.handle(QUESTION, (_from, payload, answer) => {
      const query = JSON.parse(Buffer.from(payload).toString()) as ActionInput<typeof settleTakenBatch> // No other is asked.
      void taken.settle(query.token, query.user, query.answer).then((settled) => {
        answer(ok(Buffer.from(JSON.stringify(settled))))
      })
    })
  }

  get isOver(): boolean {
    return this.#host.isEnded
  }

  serve({ method, path, parameters, body, user }: Request): Served {
    const socket = new EventEmitter()
    const call = {
      node: { id: this.#id, name: this.#name },
      app: this.#app,
      parameters,
      vhost: '/',
      request: { socket, method },
      query: new URLSearchParams(),
      caller: { user: { name: user, tags: ['management'] }, peerHost: '127.0.0.1' },
      intent: { kind: 'run' },
      raw: Buffer.from(JSON.stringify(body)),
      holdResponse: () => true,
    } as unknown as Call // All that these endpoints ask of it.
    const respond = async (): Promise<Response> => {
      this.serving += 1
      try {
        const answer = await RESOURCES[path]?.[method]?.run(call)
        if (answer?.kind === 'text') return { status: 200, value: JSON.parse([...answer.parts].join('')) }
        return { status: 200, value: answer?.kind === 'json' ? answer.value : undefined }
      } catch (error) {
        return error instanceof HttpError
          ? { status: error.status, value: error.body }
          : { status: 500, value: String(error) }
      } finally {
        this.serving -= 1
      }
    }
    return { response: respond(), hangUp: () => void socket.emit('close') }
  }

  #askPeer(peer: NodeId, query: { readonly kind: string }, timeoutMs: number): ReturnType<AppControl['askPeer']> {
    return new Promise((resolve) => {
      const done: Parameters<SimBroker['service']['request']>[3] = (response) => {
        if (response.ok) resolve(ok(JSON.parse(Buffer.from(response.value).toString()) as Json))
        else resolve(fail({ kind: 'unavailable', text: response.error.text }))
      }
      this.#metadata.request(peer, QUESTION, Buffer.from(JSON.stringify(query)), done, timeoutMs)
    })
  }
}
