/** The listeners of the HTTP API and the Prometheus endpoint, and the definitions to import. */

import { type Address, HOST, LISTENER, LISTENER_OR_NONE } from '../values/address.ts'
import { family, optional, single, type ValuesOf } from '../values/setting.ts'
import { BOOLEAN, oneOf, PORT, type SettingType, text, wholeNumber } from '../values/setting-type.ts'
import { URL_PATH } from './http-answer-settings.ts'

/** `none` disables the listener. */
type HttpPort = number | 'none'

const HTTP_PORT: SettingType<HttpPort> = {
  right: `${PORT.right}, or none`,
  example: '15672',
  parse: (value) => (value === 'none' ? { ok: true, value } : PORT.parse(value)),
}

export const MANAGEMENT_SETTINGS = {
  httpPort: optional<HttpPort>({
    key: 'management.tcp.port',
    aliases: ['management.listener.port'],
    type: HTTP_PORT,
    defaultText: '15672; if that port is in use, the node starts without it',
    text: 'Port of the HTTP API and the console; 0 picks a free port and `none` disables it. If a configured port is in use, the node does not start.',
    flag: '--http-port <port>',
    environment: ['WARREN_HTTP_PORT'],
  }),
  httpHost: optional({
    key: 'management.tcp.ip',
    aliases: ['management.listener.ip'],
    type: HOST,
    defaultText: 'all interfaces',
    text: 'Address to listen on for the HTTP API.',
    flag: '--http-host <address>',
    environment: ['WARREN_HTTP_HOST'],
  }),
  httpListeners: family({
    key: 'management.listeners.tcp',
    memberName: 'name',
    type: LISTENER,
    text: 'Additional listeners of the HTTP API and the console, each a port or an address and a port: `management.listeners.tcp.internal = 10.0.0.5:15673`. They have the options of `management.tcp`, except for its address.',
  }),
  httpBodyBytesMax: single({
    key: 'management.http.max_body_size',
    type: wholeNumber(1, 1024 ** 3, 10_000_000),
    default: 10_000_000,
    unit: 'bytes',
    text: 'Maximum size of an HTTP request body, including imported definitions. A larger request gets status 413.',
  }),
  hidesAllowHeader: single({
    key: 'management.http.hide_allow_header',
    type: BOOLEAN,
    default: false,
    text: 'Whether the HTTP API omits the `Allow` header, except with status 405.',
  }),
  requiresJsonExtension: single({
    key: 'management.definitions.require_json_extension',
    type: BOOLEAN,
    default: false,
    text: 'Whether a definitions file that is uploaded as `multipart/form-data` must have a name that ends in `.json`.',
  }),
  metricsPort: optional<HttpPort>({
    key: 'prometheus.tcp.port',
    type: HTTP_PORT,
    defaultText: '15692; if that port is in use, the node starts without it',
    text: 'Port of the Prometheus endpoint (`/metrics`); 0 picks a free port and `none` disables it. If a configured port is in use, the node does not start.',
    flag: '--metrics-port <port>',
    environment: ['WARREN_METRICS_PORT'],
  }),
  metricsHost: optional({
    key: 'prometheus.tcp.ip',
    type: HOST,
    defaultText:
      '127.0.0.1; all interfaces in the container image, with the plugin `rabbitmq_prometheus` enabled, or with `prometheus.authentication.enabled`',
    text: 'Address to listen on for the Prometheus endpoint.',
    flag: '--metrics-host <address>',
    environment: ['WARREN_METRICS_HOST'],
  }),
  metricsListener: optional<Address | 'none'>({
    key: 'prometheus.tcp.listener',
    type: LISTENER_OR_NONE,
    defaultText: 'not set',
    text: 'Another way to write `prometheus.tcp.ip` and `prometheus.tcp.port`, which take precedence. `none` always disables the listener.',
  }),
  metricsListeners: family({
    key: 'prometheus.listeners.tcp',
    memberName: 'name',
    type: LISTENER,
    text: 'Additional listeners of the Prometheus endpoint, each a port or an address and a port. They have the options of `prometheus.tcp`. A port alone listens on the default address of `prometheus.tcp.ip`.',
  }),
  metricsPath: single({
    key: 'prometheus.path',
    type: URL_PATH,
    default: '/metrics',
    text: 'Path of the Prometheus endpoint. `/metrics` keeps working.',
  }),
  hasMetricsPerObject: single({
    key: 'prometheus.return_per_object_metrics',
    type: BOOLEAN,
    default: false,
    text: 'Whether `/metrics` has a series for each queue, channel and connection, like `/metrics/per-object`.',
  }),
  definitionsFile: optional({
    key: 'load_definitions',
    aliases: ['management.load_definitions', 'definitions.local.path'],
    type: text('a file name', '/etc/rabbitmq/definitions.json'),
    text: 'Definitions file (JSON, as from `GET /api/definitions`) that the node imports at each start, or a directory whose files are imported in the order of their names. With this key a new cluster has no user guest, unless the definitions contain it.',
  }),
  skipsUnchangedDefinitions: single({
    key: 'definitions.skip_if_unchanged',
    type: BOOLEAN,
    default: false,
    text: 'Whether a start skips the import if the cluster last imported the same definitions. Changes made since, such as a deleted user, then survive the restart.',
  }),
  eventProtocol: single({
    key: 'event_exchange.protocol',
    type: oneOf({ amqp_0_9_1: 'amqp_0_9_1', amqp_1_0: 'amqp_1_0' }, 'amqp_1_0'),
    default: 'amqp_0_9_1',
    isLenient: true,
    text: 'With `amqp_1_0`, the fields of an event are message annotations such as `x-opt-peer-host`.',
  }),
  eventExchangeVhost: optional({
    key: 'event_exchange.vhost',
    type: text('a virtual host name', 'events'),
    defaultText: 'the value of default_vhost',
    text: 'The virtual host of `amq.rabbitmq.event`. A node enables that exchange at its start if `enabled_plugins` or `RABBITMQ_ENABLED_PLUGINS` names `rabbitmq_event_exchange`.',
  }),
}

/** Folds `prometheus.tcp.listener` into the host and port of the Prometheus endpoint. */
export function withMetricsListener<Values extends ValuesOf<typeof MANAGEMENT_SETTINGS>>(values: Values): Values {
  const { metricsListener: listener, metricsHost, metricsPort } = values
  if (listener === 'none') return { ...values, metricsPort: 'none' }
  return { ...values, metricsHost: metricsHost ?? listener?.host, metricsPort: metricsPort ?? listener?.port }
}
