/** The node's client listeners: which protocol each address serves, and over which transport. */

import { createHash } from 'node:crypto'
import { dirname } from 'node:path'
import { AMQP_0_9_1 } from '@warren/amqp'
import { amqp10Protocol } from '@warren/amqp10'
import type { Config, PluginListener, ProtocolConfigs, TlsConfig, WebSocketConfig } from '@warren/config'
import { present } from '@warren/kernel'
import { mqttProtocol } from '@warren/mqtt'
import { type CertificateReloader, TrustedProxies, UNIX_PREFIX } from '@warren/platform'
import type { Protocol } from '@warren/session'
import { stompProtocol } from '@warren/stomp'
import { streamProtocol } from '@warren/stream-protocol'
import type { ConnectionCount, ListenerSpec } from '../listeners/listener-spec.ts'
import { amqp10FrameLength, mqttPacketLength, stompFrameLength } from '../listeners/web-socket/frame-lengths.ts'
import type { WebSocketOptions } from '../listeners/web-socket/web-socket-acceptor.ts'

type ProtocolName = PluginListener['protocol']

/** A new protocol adds its line here. */
const PROTOCOLS: { readonly [Name in ProtocolName]: (configs: ProtocolConfigs) => Protocol } = {
  mqtt: ({ mqtt }) => mqttProtocol(mqtt),
  stomp: ({ stomp }) => stompProtocol(stomp, (bytes) => createHash('md5').update(bytes).digest()),
  stream: ({ stream }) => streamProtocol(stream),
  amqp10: ({ amqp10 }) => amqp10Protocol(amqp10),
}

/** STOMP clients may omit the subprotocol. The other protocols' specifications require theirs. */
const WEB_SOCKETS: { readonly [Name in ProtocolName]?: Pick<WebSocketOptions, 'subprotocols' | 'frameLength'> } = {
  amqp10: { subprotocols: ['amqp'], frameLength: amqp10FrameLength },
  mqtt: { subprotocols: ['mqtt', 'mqttv3.1'], frameLength: mqttPacketLength },
  stomp: { subprotocols: ['v12.stomp', 'v11.stomp', 'v10.stomp'], frameLength: stompFrameLength },
}
/** The least that an unauthenticated client may send in one WebSocket message. */
const LOGIN_BYTES_MIN = 131_072

/** The certificates of the client listeners, by the options that they were loaded with. */
export type ClientCertificates = ReadonlyMap<TlsConfig, CertificateReloader>

export class ListenerTable {
  readonly #config: Config
  readonly #certificates: ClientCertificates
  readonly #protocols = new Map<ProtocolName, Protocol>()
  readonly #counts = new Map<string, ConnectionCount>()
  readonly #amqpRows: readonly ListenerSpec[]
  readonly #pluginRows: ReadonlyMap<PluginListener, ListenerSpec>

  constructor(config: Config, certificates: ClientCertificates) {
    this.#config = config
    this.#certificates = certificates
    const amqp = { protocol: AMQP_0_9_1, amqp10: this.#protocol('amqp10'), ...config.amqpSocket }
    const tls = this.#tls(config.clientTls)
    this.#amqpRows = [
      ...config.amqpListeners.map((address) => ({ ...amqp, address, setting: '--amqp-port' })),
      ...config.tlsListeners.map((address) => ({ ...amqp, address, tls, setting: 'listeners.ssl' })),
      ...config.amqpSocketPaths.map((path) => ({
        ...amqp,
        path,
        isOpenToAll: dirname(path) === config.openSocketDirectory,
        address: { host: UNIX_PREFIX + path, port: 0 },
        setting: 'listeners.tcp',
        // These options exist only for TCP.
        resets: false,
        typeOfService: undefined,
      })),
    ]
    this.#pluginRows = new Map(config.pluginListeners.map((listener) => [listener, this.#pluginRow(listener)]))
  }

  /** The AMQP listeners and those of `wanted`. A listener's row is the same object on every call. */
  rows(wanted: readonly PluginListener[]): readonly ListenerSpec[] {
    return [...this.#amqpRows, ...wanted.flatMap((listener) => this.#pluginRows.get(listener) ?? [])]
  }

  #pluginRow(listener: PluginListener): ListenerSpec {
    const { plugin, address, setting, webSocket, isProxied, socket, connectionsMax } = listener
    const protocol = this.#protocol(listener.protocol)
    if (connectionsMax !== undefined && !this.#counts.has(plugin))
      this.#counts.set(plugin, { max: connectionsMax, open: 0 })
    return {
      protocol,
      plugin,
      address,
      setting,
      ...socket,
      tls: this.#tls(listener.usesClientTls ? this.#config.clientTls : webSocket?.tls),
      proxyTimeoutMs: isProxied ? this.#config.handshakeTimeoutMs : undefined,
      connections: this.#counts.get(plugin),
      webSocket: webSocket && this.#webSocket(listener, webSocket),
    }
  }

  #webSocket({ plugin, protocol }: PluginListener, config: WebSocketConfig): ListenerSpec['webSocket'] {
    const { handshakeTimeoutMs, protocols } = this.#config
    const { mqtt, stomp } = protocols
    return {
      ...config,
      name: plugin.replace('rabbitmq_web_', 'web-'),
      ...present(WEB_SOCKETS[protocol], 'only these protocols have a WebSocket listener'),
      proxies: new TrustedProxies(this.#config),
      needsSubprotocol: protocol !== 'stomp',
      upgradeTimeoutMs: Math.min(handshakeTimeoutMs, config.request.timeoutMs ?? handshakeTimeoutMs),
      loginBytesMax: Math.max(LOGIN_BYTES_MIN, mqtt.packetBytesMaxUnauthenticated, stomp.loginFrameBytesMax),
    }
  }

  #protocol(name: ProtocolName): Protocol {
    const protocol = this.#protocols.get(name) ?? PROTOCOLS[name](this.#config.protocols)
    this.#protocols.set(name, protocol)
    return protocol
  }

  #tls(options: TlsConfig | undefined): ListenerSpec['tls'] {
    if (options === undefined) return undefined
    const { tlsHandshakeMs, certificateName, certificateClientId } = this.#config
    const keeper = present(this.#certificates.get(options), 'the certificates of all TLS listeners are loaded')
    return { keeper, handshakeMs: tlsHandshakeMs, userName: certificateName, clientId: certificateClientId }
  }
}
