/** The TLS listeners for AMQP (`listeners.ssl`), the HTTP API (`management.ssl`) and metrics (`prometheus.ssl`). */

import { type Address, HOST, LISTENER } from '../values/address.ts'
import { duration } from '../values/amount.ts'
import { family, optional, single, type ValuesOf } from '../values/setting.ts'
import { BOOLEAN, PORT } from '../values/setting-type.ts'
import { hasIdentity, type TlsConfig, type TlsDependencies, tlsOf, tlsSettings } from './tls-options.ts'

/** RabbitMQ's default ports. */
const HTTPS_PORT = 15_671
const METRICS_TLS_PORT = 15_691

/** With the settings of the plain ports, whose hosts the TLS ports share. */
type TlsPortValues = ValuesOf<typeof TLS_PORT_SETTINGS> & {
  readonly amqpHost: string | undefined
  readonly httpHost: string | undefined
  readonly httpPort: number | 'none' | undefined
}

export const TLS_PORT_SETTINGS = {
  tlsListeners: family({
    key: 'listeners.ssl',
    memberName: 'name',
    type: LISTENER,
    text: 'The TLS listeners for AMQP clients, as ports or addresses with ports: `listeners.ssl.default = 5671`. They need `ssl_options.certfile`. The plain TCP listener stays open, unless `listeners.tcp = none`.',
  }),
  ...tlsSettings('clientTls'),
  tlsHandshakeMs: single({
    key: 'ssl_handshake_timeout',
    type: duration('ms', 100, 600_000, 5_000),
    default: 5_000,
    text: 'The timeout of the TLS handshake.',
  }),
  httpsPort: optional({
    key: 'management.ssl.port',
    type: PORT,
    defaultText: 'no TLS listener',
    text: 'The HTTPS port of the HTTP API, usually 15671. `management.ssl.certfile` and the other options work like those of `ssl_options`, whose certificate is the default. The plain HTTP port is then opened only if `management.tcp.port` is also set.',
  }),
  httpsHost: optional({
    key: 'management.ssl.ip',
    type: HOST,
    defaultText: 'every interface',
    text: 'The address of the HTTPS listener.',
  }),
  httpsListeners: family({
    key: 'management.listeners.ssl',
    memberName: 'name',
    type: LISTENER,
    text: 'Additional HTTPS listeners of the HTTP API, each a port or an address and a port, with the options of `management.ssl`. Like `management.ssl.port`, they close the default plain port. With `management.ssl.certfile`, that key then defaults to 15671.',
  }),
  isHttpsOnly: single({
    key: 'management.listener.ssl',
    type: BOOLEAN,
    default: false,
    text: 'The legacy form: `management.listener.port` uses TLS, with the options in `management.listener.ssl_opts`.',
  }),
  ...tlsSettings('https', ['management.listener.ssl_opts']),
  metricsTlsPort: optional({
    key: 'prometheus.ssl.port',
    type: PORT,
    defaultText: 'no TLS listener',
    text: 'The HTTPS port of the Prometheus endpoint, usually 15691. `prometheus.ssl.certfile` and the other options work like those of `ssl_options`, whose certificate is the default. The plain HTTP port is then opened only if `prometheus.tcp.port` is also set.',
  }),
  metricsTlsHost: optional({
    key: 'prometheus.ssl.ip',
    type: HOST,
    defaultText: 'every interface',
    text: 'The address of the HTTPS listener.',
  }),
  metricsTlsListeners: family({
    key: 'prometheus.listeners.ssl',
    memberName: 'name',
    type: LISTENER,
    text: 'Additional HTTPS listeners of the Prometheus endpoint, each a port or an address and a port, with the options of `prometheus.ssl`. Like `prometheus.ssl.port`, they close the default plain port. With `prometheus.ssl.certfile`, that key then defaults to 15691.',
  }),
  ...tlsSettings('metricsTls'),
}

export interface TlsPorts {
  /** Undefined if there is no listener that uses `ssl_options`. */
  readonly clientTls: TlsConfig | undefined
  readonly tlsListeners: readonly Address[]
  readonly https: HttpsListeners | undefined
  readonly metricsTls: HttpsListeners | undefined
}

/** The TLS listeners of the HTTP API or of the Prometheus endpoint, which share their options. */
export interface HttpsListeners {
  readonly tls: TlsConfig
  /** At least one. `setting` is the key that chooses the port. */
  readonly addresses: readonly (Address & { readonly setting: string })[]
}

const HTTP_GROUPS = {
  https: { prefix: 'management', defaultPort: HTTPS_PORT },
  metricsTls: { prefix: 'prometheus', defaultPort: METRICS_TLS_PORT },
} as const
type HttpGroup = keyof typeof HTTP_GROUPS

interface OptionalAddress {
  readonly host?: string | undefined
  readonly port?: number | undefined
  readonly setting?: string
}

interface TlsPortDependencies extends TlsDependencies {
  /** A listener of another protocol uses `ssl_options`. */
  readonly hasPluginListener: boolean
  /** The ports that environment variables enable. */
  readonly fromVariables: { readonly clients: number | undefined; readonly http: number | undefined }
}

export function tlsPortsOf(values: TlsPortValues, dependencies: TlsPortDependencies): TlsPorts {
  const { clients } = dependencies.fromVariables
  const named = [...(values.tlsListeners?.values() ?? [])]
  const isAsked = values.tlsListeners === undefined && clients !== undefined
  const tlsListeners = isAsked ? [{ host: values.amqpHost, port: clients }] : named
  const hasClientListener = tlsListeners.length > 0 || dependencies.hasPluginListener
  const clientTls = hasClientListener ? tlsOf('clientTls', values, dependencies) : undefined
  const inherits = (group: HttpGroup): boolean => !hasIdentity(group, values) && hasIdentity('clientTls', values)
  const listenersOf = (group: HttpGroup, main: OptionalAddress): HttpsListeners | undefined => {
    const addresses = httpsAddressesOf(group, main, values)
    const asked = addresses[0]?.setting
    if (asked === undefined) return undefined
    const tls = tlsOf(group, values, dependencies, { owner: inherits(group) ? 'clientTls' : group, asked })
    return tls && Object.freeze({ tls, addresses })
  }
  const https = listenersOf('https', mainHttpsAddress(values, dependencies.fromVariables.http))
  const metricsTls = listenersOf('metricsTls', { host: values.metricsTlsHost, port: values.metricsTlsPort })
  const isInherited = (https !== undefined && inherits('https')) || (metricsTls !== undefined && inherits('metricsTls'))
  if (
    values.tlsListeners === undefined &&
    !hasClientListener &&
    !isInherited &&
    values.clientTlsCertFile !== undefined
  ) {
    dependencies.warnings.push(
      'ssl_options are set, but there is no TLS listener: listeners.ssl.default = 5671 opens one',
    )
  }
  return {
    clientTls,
    tlsListeners: Object.freeze(tlsListeners.map((address) => Object.freeze(address))),
    https,
    metricsTls,
  }
}

function mainHttpsAddress(values: TlsPortValues, fromVariables: number | undefined): OptionalAddress {
  const { httpsHost, httpsPort, httpHost, httpPort, isHttpsOnly } = values
  if (httpsPort !== undefined) return { host: httpsHost, port: httpsPort }
  if (isHttpsOnly)
    return { host: httpHost, port: plainPort(httpPort) ?? HTTPS_PORT, setting: 'management.listener.ssl' }
  return fromVariables === undefined ? { host: httpsHost } : { host: httpHost, port: fromVariables }
}

/** As in RabbitMQ, a group with additional listeners and a certificate of its own also has its default port. */
function httpsAddressesOf(group: HttpGroup, main: OptionalAddress, values: TlsPortValues): HttpsListeners['addresses'] {
  const { prefix, defaultPort } = HTTP_GROUPS[group]
  const additional = [...(values[`${group}Listeners`] ?? [])].map(([name, address]) => ({
    ...address,
    setting: `${prefix}.listeners.ssl.${name}`,
  }))
  const hasDefault =
    additional.length > 0 && hasIdentity(group, values) && additional.every(({ port }) => port !== defaultPort)
  const { host, port = hasDefault ? defaultPort : undefined, setting = `${prefix}.ssl.port` } = main
  return port === undefined ? additional : [{ host, port, setting }, ...additional]
}

function plainPort(port: TlsPortValues['httpPort']): number | undefined {
  return port === 'none' ? undefined : port
}
