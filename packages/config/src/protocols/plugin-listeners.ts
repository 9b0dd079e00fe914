/** The listeners of STOMP, MQTT, the stream protocol and AMQP 1.0 over WebSocket. All of them are off by default. */

import { fail, ok } from '@warren/kernel'
import { HEADER_VALUE } from '../settings/http-answer-settings.ts'
import { type TlsConfig, type TlsDependencies, tlsOf, tlsSettings } from '../tls/tls-options.ts'
import { type Address, HOST, LISTENER, LISTENER_OR_NONE } from '../values/address.ts'
import { byteCount, duration } from '../values/amount.ts'
import { family, optional, prefixed, single, type ValuesOf } from '../values/setting.ts'
import { BOOLEAN, oneOf, PORT, type SettingType, strict, text, wholeNumber, withWords } from '../values/setting-type.ts'
import { SEND_TIMEOUT_SETTINGS, type SocketOptions, socketOptionsOf, socketSettings } from './socket-settings.ts'

const MIB = 1024 ** 2
/** The maximum is the largest packet of MQTT, and the default is the size limit of a message in RabbitMQ 4. */
const WEB_SOCKET_BYTES = { max: 256 * MIB, preset: 16 * MIB }

/** The plugins with listeners of their own, by the prefix of their keys. The ports are RabbitMQ's. */
const TCP_PLUGINS = {
  stomp: { title: 'STOMP', port: 61_613, tlsPort: 61_614 },
  mqtt: { title: 'MQTT', port: 1883, tlsPort: 8883 },
  stream: { title: 'stream protocol', port: 5552, tlsPort: 5551 },
} as const
const WEB_PLUGINS = {
  webStomp: { key: 'web_stomp', protocol: 'stomp', title: 'STOMP', port: 15_674, tlsPort: 15_673 },
  webMqtt: { key: 'web_mqtt', protocol: 'mqtt', title: 'MQTT', port: 15_675, tlsPort: 15_676 },
  webAmqp: { key: 'web_amqp', protocol: 'amqp10', title: 'AMQP 1.0', port: 15_678, tlsPort: 15_677 },
} as const
/** The name under which RabbitMQ's cluster operator writes `web_amqp.ssl`. */
const OPERATOR_TLS = 'web_amqp.tls'
type TcpPlugin = keyof typeof TCP_PLUGINS
type WebPlugin = keyof typeof WEB_PLUGINS

/** The limits of an upgrade request that the operator has set. */
export interface RequestLimits {
  readonly lineBytesMax?: number | undefined
  readonly headersMax?: number | undefined
  readonly nameBytesMax?: number | undefined
  readonly valueBytesMax?: number | undefined
  readonly timeoutMs?: number | undefined
}

export interface WebSocketConfig {
  readonly path: string
  /** The limit on one WebSocket message from a client. */
  readonly messageBytesMax: number
  /** The origins from which browsers may connect. Undefined: any origin. */
  readonly origins: readonly string[] | undefined
  /** With `origins`, a request without an `Origin` header is refused too. */
  readonly needsOrigin?: boolean
  /** Output that is valid UTF-8 is sent in text messages. */
  readonly sendsText: boolean
  /** A connection without traffic for this long is closed. 0: never. */
  readonly idleMs: number
  readonly request: RequestLimits
  /** The `Strict-Transport-Security` header of the upgrade response. */
  readonly transportPolicy?: string | undefined
  /** The TLS options of a `wss` listener. */
  readonly tls: TlsConfig | undefined
}

export interface PluginListener {
  readonly plugin: string
  readonly protocol: TcpPlugin | 'amqp10'
  readonly address: Address
  /** A key or a flag names this listener, so it is open without its plugin being enabled. */
  readonly isNamed: boolean
  /** The key that chooses the port. */
  readonly setting: string
  /** The listener uses `ssl_options`. */
  readonly usesClientTls: boolean
  readonly isProxied: boolean
  readonly socket: SocketOptions
  /** The limit on the connections of all listeners of the plugin. */
  readonly connectionsMax: number | undefined
  readonly webSocket: WebSocketConfig | undefined
}

const PATH: SettingType<string> = {
  right: 'a path that begins with /',
  example: '/ws',
  parse: (value) => (/^\/[^\s?#]*$/.test(value) ? ok(value) : fail('invalid path')),
}

function commonSettings(key: string, title: string) {
  return {
    IsProxied: single({
      key: `${key}.proxy_protocol`,
      type: BOOLEAN,
      default: false,
      text: `Whether ${title} connections start with a PROXY protocol header.`,
    }),
    ConnectionsMax: optional({
      key: `${key}.max_connections`,
      type: withWords(wholeNumber(0, 1e9, 5000), { infinity: undefined }),
      defaultText: 'no limit',
      text: `Maximum number of ${title} connections on this node. Further connections are closed at once.`,
    }),
  }
}

function portFlag(key: string) {
  return { flag: `--${key.replace('_', '-')}-port <port>`, environment: [`WARREN_${key.toUpperCase()}_PORT`] }
}

function tcpSettings<Name extends TcpPlugin>(key: Name) {
  const { title, port, tlsPort } = TCP_PLUGINS[key]
  return prefixed(key, {
    Port: optional({
      ...portFlag(key),
      type: PORT,
      defaultText: `${port} if the plugin rabbitmq_${key} is enabled`,
      text: `Opens this port for ${title} clients; 0 picks a free port. Overrides all \`${key}.listeners.tcp\` keys.`,
    }),
    Listeners: family({
      key: `${key}.listeners.tcp`,
      memberName: 'name',
      type: LISTENER,
      defaultText: `${port} if the plugin rabbitmq_${key} is enabled`,
      text: `Opens ${title} listeners, each a port or an address and a port: \`${key}.listeners.tcp.default = ${port}\`.`,
    }),
    TlsListeners: family({
      key: `${key}.listeners.ssl`,
      memberName: 'name',
      type: LISTENER,
      text: `Opens ${title} listeners with TLS: \`${key}.listeners.ssl.default = ${tlsPort}\`. They use \`ssl_options\`.`,
    }),
    ...socketSettings(`${key}.tcp_listen_options`, title),
    ...commonSettings(key, title),
  })
}

function webSettings<Name extends WebPlugin>(name: Name) {
  const { key, title, port, tlsPort } = WEB_PLUGINS[name]
  const host = { type: HOST, defaultText: 'all interfaces, or the address in --amqp-host' }
  const listener = { type: LISTENER_OR_NONE, defaultText: 'not set' }
  return prefixed(name, {
    Port: optional({
      ...portFlag(key),
      key: `${key}.tcp.port`,
      aliases: [`${key}.port`],
      type: PORT,
      defaultText: `${port} if the plugin rabbitmq_${key} is enabled`,
      text: `Opens this port for ${title} over WebSocket; 0 picks a free port.`,
    }),
    Host: optional({ ...host, key: `${key}.tcp.ip`, text: 'The address of that listener.' }),
    Listener: optional({
      ...listener,
      key: `${key}.tcp.listener`,
      text: 'The address and port of the listener without TLS, unless they are set separately. `none` closes it.',
    }),
    SecurePort: optional({
      key: `${key}.ssl.port`,
      ...(name === 'webAmqp' && { aliases: [`${OPERATOR_TLS}.port`] }),
      type: PORT,
      text: `Opens this port, usually ${tlsPort}, for ${title} over WebSocket with TLS. \`${key}.ssl.certfile\` and the other options work like those of \`ssl_options\`.`,
    }),
    SecureHost: optional({ ...host, key: `${key}.ssl.ip`, text: 'The address of the TLS listener.' }),
    SecureListener: optional({ ...listener, key: `${key}.ssl.listener`, text: 'The same for the TLS listener.' }),
    Path: single({ key: `${key}.ws_path`, type: PATH, default: '/ws', text: 'The path of the WebSocket endpoint.' }),
    MessageBytesMax: single({
      key: `${key}.ws_opts.max_frame_size`,
      type: withWords(strict(byteCount(1024, WEB_SOCKET_BYTES.max, '16MiB')), { infinity: WEB_SOCKET_BYTES.max }),
      default: WEB_SOCKET_BYTES.preset,
      text: 'Maximum size of one WebSocket message from a client. A larger message closes the connection with code 1009.',
    }),
    IdleMs: optional({
      key: `${key}.ws_opts.idle_timeout`,
      type: withWords(duration('ms', 1, 2 ** 31 - 1, 60_000), { infinity: undefined }),
      defaultText: 'no limit',
      text: 'Time without traffic in either direction after which a WebSocket connection is closed.',
    }),
    TransportPolicy: optional({
      key: `${key}.hsts.policy`,
      type: { ...HEADER_VALUE, example: 'max-age=31536000' },
      text: 'The `Strict-Transport-Security` header of the response to a WebSocket upgrade.',
    }),
    Origins: family({
      key: `${key}.allow_origins`,
      memberName: 'number',
      type: text('an origin', 'https://app.example.org'),
      defaultText: 'any origin',
      text: 'The origins of the web pages that may connect; `*` or `none` allows any. Clients that send no `Origin` header are not restricted, unless `strict_origin_validation` is set.',
    }),
    NeedsOrigin: single({
      key: `${key}.strict_origin_validation`,
      type: BOOLEAN,
      default: false,
      text: 'Whether `allow_origins`, if it is set, also refuses clients that send no `Origin` header.',
    }),
    ...commonSettings(key, `Web ${title}`),
  })
}

function requestLimit(key: string, example: number, subject: string) {
  return optional({
    key,
    type: withWords(wholeNumber(1, 2 ** 31 - 1, example), { 0: undefined, infinity: undefined }),
    defaultText: 'only the limit of 32 KiB for the whole request',
    text: `Maximum ${subject} of a WebSocket upgrade request.`,
  })
}

function requestSettings<Name extends WebPlugin>(name: Name) {
  const key = `${WEB_PLUGINS[name].key}.cowboy_opts`
  return prefixed(name, {
    LineBytesMax: requestLimit(`${key}.max_request_line_length`, 8000, 'length of the first line'),
    HeadersMax: requestLimit(`${key}.max_headers`, 100, 'number of headers'),
    NameBytesMax: requestLimit(`${key}.max_header_name_length`, 64, 'length of a header name'),
    ValueBytesMax: requestLimit(`${key}.max_header_value_length`, 4096, 'length of a header value'),
    RequestTimeoutMs: optional({
      key: `${key}.idle_timeout`,
      aliases: [`${key}.timeout`],
      type: withWords(strict(duration('ms', 0, Number.MAX_SAFE_INTEGER, 60_000)), { infinity: undefined }),
      defaultText: 'the value of handshake_timeout, which is also the maximum',
      text: 'Time that a client has to send its WebSocket upgrade request.',
    }),
  })
}

export const PLUGIN_LISTENER_SETTINGS = {
  ...prefixed('amqp', socketSettings('tcp_listen_options', 'AMQP')),
  ...SEND_TIMEOUT_SETTINGS,
  ...tcpSettings('stomp'),
  ...tcpSettings('mqtt'),
  ...tcpSettings('stream'),
  ...webSettings('webStomp'),
  ...requestSettings('webStomp'),
  ...tlsSettings('webStompTls'),
  webStompFrames: single({
    key: 'web_stomp.ws_frame',
    type: oneOf({ text: 'text', binary: 'binary' }, 'text'),
    default: 'text',
    text: 'The type of the WebSocket messages that the node sends. Output that is not valid UTF-8 is always sent as binary.',
  }),
  ...webSettings('webMqtt'),
  ...requestSettings('webMqtt'),
  ...tlsSettings('webMqttTls'),
  ...webSettings('webAmqp'),
  ...requestSettings('webAmqp'),
  ...tlsSettings('webAmqpTls', [OPERATOR_TLS]),
}

type ListenerValues = ValuesOf<typeof PLUGIN_LISTENER_SETTINGS> & { readonly amqpHost: string | undefined }

/** Every listener that can be opened, whether or not its plugin is enabled. */
export function pluginListenersOf(values: ListenerValues, dependencies: TlsDependencies): readonly PluginListener[] {
  return Object.freeze([
    ...(['stomp', 'mqtt', 'stream'] as const).flatMap((key) => tcpListenersOf(key, values)),
    ...(['webStomp', 'webMqtt', 'webAmqp'] as const).flatMap((name) => webListenersOf(name, values, dependencies)),
  ])
}

function tcpListenersOf(key: TcpPlugin, values: ListenerValues): readonly PluginListener[] {
  const port = values[`${key}Port`]
  const named = port === undefined ? values[`${key}Listeners`]?.values() : [{ host: undefined, port }]
  const listener = (address: Address, usesClientTls: boolean): PluginListener => ({
    plugin: `rabbitmq_${key}`,
    protocol: key,
    address: { host: address.host ?? values.amqpHost, port: address.port },
    isNamed: usesClientTls || named !== undefined,
    setting: `${key}.listeners.${usesClientTls ? 'ssl' : 'tcp'}`,
    usesClientTls,
    isProxied: values[`${key}IsProxied`],
    socket: socketOptionsOf(key, values),
    connectionsMax: values[`${key}ConnectionsMax`],
    webSocket: undefined,
  })
  return [
    ...[...(named ?? [{ host: undefined, port: TCP_PLUGINS[key].port }])].map((address) => listener(address, false)),
    ...[...(values[`${key}TlsListeners`]?.values() ?? [])].map((address) => listener(address, true)),
  ]
}

function requestLimitsOf(name: WebPlugin, values: ListenerValues): RequestLimits {
  return {
    lineBytesMax: values[`${name}LineBytesMax`],
    headersMax: values[`${name}HeadersMax`],
    nameBytesMax: values[`${name}NameBytesMax`],
    valueBytesMax: values[`${name}ValueBytesMax`],
    timeoutMs: values[`${name}RequestTimeoutMs`],
  }
}

function webListenersOf(name: WebPlugin, values: ListenerValues, dependencies: TlsDependencies): PluginListener[] {
  const { key, protocol, port: defaultPort } = WEB_PLUGINS[name]
  const origins = [...(values[`${name}Origins`]?.values() ?? [])].map((origin) => origin.toLowerCase())
  const listener = (host: string | undefined, port: number | undefined, tls?: TlsConfig): PluginListener => ({
    plugin: `rabbitmq_${key}`,
    protocol,
    address: { host: host ?? values.amqpHost, port: port ?? defaultPort },
    isNamed: port !== undefined,
    setting: `${key}.${tls === undefined ? 'tcp' : 'ssl'}.port`,
    usesClientTls: false,
    isProxied: values[`${name}IsProxied`],
    socket: {},
    connectionsMax: values[`${name}ConnectionsMax`],
    webSocket: {
      path: values[`${name}Path`],
      messageBytesMax: values[`${name}MessageBytesMax`],
      idleMs: values[`${name}IdleMs`] ?? 0,
      origins: origins.length === 0 || origins.includes('*') ? undefined : origins,
      needsOrigin: values[`${name}NeedsOrigin`],
      sendsText: name === 'webStomp' && values.webStompFrames === 'text',
      request: requestLimitsOf(name, values),
      transportPolicy: values[`${name}TransportPolicy`],
      tls,
    },
  })
  const addressOf = (field: `${WebPlugin}${'' | 'Secure'}`) => {
    const given = values[`${field}Listener`]
    if (given === 'none') return undefined
    return { host: values[`${field}Host`] ?? given?.host, port: values[`${field}Port`] ?? given?.port }
  }
  const [plain, secure] = [addressOf(name), addressOf(`${name}Secure`)]
  const tls = secure?.port === undefined ? undefined : tlsOf(`${name}Tls`, values, dependencies)
  return [
    ...(plain === undefined ? [] : [listener(plain.host, plain.port)]),
    ...(tls === undefined ? [] : [listener(secure?.host, secure?.port, tls)]),
  ]
}
