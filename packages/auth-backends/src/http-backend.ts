/** Authenticates and authorizes users with an HTTP service, like RabbitMQ's rabbitmq_auth_backend_http. */
import { type Attempt, type AuthBackend, type BackendAnswer, CachedPermissions, type Question } from '@warren/auth'
import type { HttpBackendConfig } from '@warren/config'
import { errorMessage } from '@warren/kernel'
import { HttpClient, loggableUrl } from '@warren/platform'
import type { BackendDependencies } from './contract/backend-dependencies.ts'

const RESPONSE_BYTES_MAX = 65_536
/** A reason is cached with each refusal, and an AMQP 0-9-1 error has at most 255 bytes. */
const DENIAL = /^deny +(\P{Cc}{1,200})/iu
type Parameters = readonly (readonly [string, string])[]

export class HttpBackend implements AuthBackend {
  readonly #config: HttpBackendConfig
  readonly #dependencies: BackendDependencies
  readonly #client: HttpClient

  /** Throws an error for the operator when a TLS file cannot be used. */
  constructor(config: HttpBackendConfig, dependencies: BackendDependencies) {
    this.#config = config
    this.#dependencies = dependencies
    this.#client = new HttpClient(config.tls, { timeoutMs: config.timeoutMs, bodyBytesMax: RESPONSE_BYTES_MAX })
  }

  logIn({ user, password, peerHost, mqtt }: Attempt, done: (answer: BackendAnswer) => void): void {
    const parameters: Parameters = [
      ['username', user],
      ...(password === undefined ? [] : [['password', password] as const]),
      ...(mqtt === undefined ? [] : [['vhost', mqtt.vhost] as const, ['client_id', mqtt.clientId] as const]),
    ]
    void this.#ask('user', parameters).then((answer) => {
      const [word, ...tags] = answer?.toLowerCase().split(/\s+/) ?? []
      if (answer === undefined) done({ kind: 'refused', reason: 'the request to the HTTP service failed' })
      else if (word !== 'allow') done({ kind: 'refused', reason: 'denied by the HTTP service' })
      else done({ kind: 'accepted', name: user, tags, permissions: this.#permissions({ user, tags, peerHost, mqtt }) })
    })
  }

  close(): void {
    this.#client.close()
  }

  #permissions(who: Requester): CachedPermissions {
    return new CachedPermissions({
      ...this.#dependencies,
      ask: (question, answer) => {
        void this.#ask(question.kind, parametersOf(question, who)).then((text) =>
          answer(text === undefined ? undefined : text.toLowerCase() === 'allow', this.#disclosedReason(text)),
        )
      },
    })
  }

  #disclosedReason(response = ''): string | undefined {
    const reason = this.#config.disclosesReasons ? DENIAL.exec(response)?.[1] : undefined
    // The copy keeps the cache from retaining the whole response.
    return reason && Buffer.from(`by backend rabbit_auth_backend_http: ${reason}`).toString()
  }

  /** Returns the response, or undefined if the request failed. Never rejects. */
  async #ask(kind: 'user' | Question['kind'], parameters: Parameters): Promise<string | undefined> {
    const address = this.#config.paths[kind]
    const form = new URLSearchParams(parameters.map(([name, value]): [string, string] => [name, value]))
    try {
      const { status, text } = await (this.#config.method === 'POST'
        ? this.#client.request(address, { body: form })
        : this.#client.request(`${address}${address.includes('?') ? '&' : '?'}${form}`))
      if (status !== 200 && status !== 201) throw new Error(`status ${status}`)
      return text.trim()
    } catch (error) {
      const fields = { url: loggableUrl(address), reason: errorMessage(error) }
      this.#dependencies.log.error('request to the HTTP authentication service failed', fields)
      return undefined
    }
  }
}

interface Requester {
  readonly user: string
  readonly tags: readonly string[]
  readonly peerHost: string
  readonly mqtt: Attempt['mqtt']
}

/** The parameters that RabbitMQ sends, in its order. */
function parametersOf(question: Question, { user, tags, peerHost, mqtt }: Requester): Parameters {
  const { vhost } = question
  const who = [
    ['username', user],
    ['vhost', vhost],
  ] as const
  const tagged = ['tags', tags.join(' ')] as const
  const clientId = (name: string): Parameters => (mqtt === undefined ? [] : [[name, mqtt.clientId]])
  if (question.kind === 'vhost') return [...who, ['ip', peerHost], tagged, ...clientId('client_id')]
  const { resource, name, permission } = question
  const what = [...who, ['resource', resource], ['name', name], ['permission', permission], tagged] as const
  if (question.kind === 'resource') return [...what, ...clientId('client_id')]
  const variables = [
    ['variable_map.username', user],
    ['variable_map.vhost', vhost],
  ] as const
  return [...what, ['routing_key', question.routingKey], ...clientId('variable_map.client_id'), ...variables]
}
