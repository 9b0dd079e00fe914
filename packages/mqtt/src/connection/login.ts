/** Chooses the client id, the user and the vhost of a CONNECT, by RabbitMQ's rules. */

import { parseJson } from '@warren/kernel'
import { MQTT_CLIENT_ID_BYTES_MAX } from '@warren/mqtt-state'
import { type Broker, randomName, type Transport } from '@warren/session'
import type { ConnectPacket } from '../codec/connect-packet.ts'
import { MqttError, Reason } from '../codec/mqtt-error.ts'
import type { Version } from '../codec/packet-types.ts'
import type { MqttConfig } from './mqtt-config.ts'

type TransportFacts = Transport['facts']

export interface Login {
  /** Undefined if the certificate names the user. */
  readonly credentials: { readonly user: string; readonly password: string } | undefined
  readonly vhost: string
}

interface LoginRules {
  readonly config: MqttConfig
  readonly vhostsByPort: VhostMapping
  readonly vhostsByCertificate: VhostMapping
}

/** A global parameter that maps names to vhosts. It is parsed once per change, because it may list every device. */
export class VhostMapping {
  readonly #parameter: string
  #json: string | undefined = undefined
  #vhosts: ReadonlyMap<string, unknown> = new Map()

  constructor(parameter: string) {
    this.#parameter = parameter
  }

  get(broker: Broker, name: string): string | undefined {
    const json = broker.globalParameter(this.#parameter)
    if (json !== this.#json) {
      const parsed = parseJson(json ?? '{}')
      this.#json = json
      this.#vhosts = new Map(Object.entries((parsed.ok && parsed.value) || {}))
    }
    const vhost = this.#vhosts.get(name)
    return typeof vhost === 'string' ? vhost : undefined
  }
}

export function chooseClientId(
  broker: Broker,
  config: MqttConfig,
  { tls }: TransportFacts,
  { clientId, cleanStart }: ConnectPacket,
  version: Version,
): string {
  if (config.sslCertClientId && tls?.peer !== undefined && tls.peer.clientId !== clientId)
    throw new MqttError(
      Reason.clientIdNotValid,
      'the client id is not the one in the certificate',
      'authenticationFailed',
    )
  if (Buffer.byteLength(clientId) > MQTT_CLIENT_ID_BYTES_MAX)
    throw new MqttError(
      Reason.clientIdNotValid,
      `the client id has more than ${MQTT_CLIENT_ID_BYTES_MAX} bytes`,
      'invalidRequest',
    )
  if (clientId !== '') return clientId
  if (version !== 5 && !cleanStart)
    throw new MqttError(Reason.clientIdNotValid, 'a persistent session needs a client id', 'invalidRequest')
  return randomName('mqtt-', broker.services.secrets)
}

export function chooseLogin(broker: Broker, rules: LoginRules, facts: TransportFacts, packet: ConnectPacket): Login {
  const certificate = facts.tls?.peer
  const credentials = credentialsOf(packet, rules.config, certificate !== undefined)
  const colon = rules.config.ignoresColons ? -1 : (credentials?.user.lastIndexOf(':') ?? -1)
  const named = colon < 0 ? undefined : credentials?.user.slice(0, colon)
  const byPort = rules.vhostsByPort.get(broker, `${facts.port}`)
  const chosen =
    certificate === undefined
      ? (named ?? byPort)
      : (rules.vhostsByCertificate.get(broker, certificate.userName ?? certificate.subject) ?? byPort ?? named)
  return {
    credentials: credentials && { user: credentials.user.slice(colon + 1), password: credentials.password },
    vhost: chosen ?? rules.config.vhost,
  }
}

function credentialsOf(
  { user, password }: ConnectPacket,
  config: MqttConfig,
  hasCertificate: boolean,
): Login['credentials'] {
  if (user !== undefined && password !== undefined && password.length > 0)
    return { user, password: password.toString() }
  if (user !== undefined || password !== undefined)
    throw new MqttError(
      Reason.badUserNameOrPassword,
      'CONNECT must have both a user name and a password, or neither',
      'authenticationFailed',
    )
  if (config.sslCertLogin && hasCertificate) return undefined
  if (config.allowAnonymous && config.anonymousLogin !== undefined) return config.anonymousLogin
  throw new MqttError(Reason.badUserNameOrPassword, 'anonymous login is disabled', 'authenticationFailed')
}
