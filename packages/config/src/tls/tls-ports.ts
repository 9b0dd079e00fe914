/** The TLS listeners for AMQP (`listeners.ssl`), the HTTP API (`management.ssl`) and metrics (`prometheus.ssl`). */

import { type Address, HOST, LISTENER } from '../values/address.ts'
import { duration } from '../values/amount.ts'
import { family, optional, single, type ValuesOf } from '../values/setting.ts'
import { BOOLEAN, PORT } from '../values/setting-type.ts'
import { hasIdentity, type TlsConfig, type TlsDependencies, tlsOf, tlsSettings } from './tls-options.ts'

/** RabbitMQ's default port. */
const HTTPS_PORT = 15_671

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
  ...tlsSettings('metricsTls'),
}

export interface TlsPorts {
  /** Undefined if there is no listener that uses `ssl_options`. */
  readonly clientTls: TlsConfig | undefined
  readonly tlsListeners: readonly Address[]
  readonly https: TlsPort | undefined
  readonly metricsTls: TlsPort | undefined
}

export type TlsPort = Address & { readonly tls: TlsConfig }

type HttpGroup = 'https' | 'metricsTls'

interface OptionalAddress {
  readonly host?: string | undefined
  readonly port?: number | undefined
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
  const port = (group: HttpGroup, address: OptionalAddress, asked?: string): TlsPort | undefined => {
    if (address.port === undefined) return undefined
    const tls = tlsOf(group, values, dependencies, { owner: inherits(group) ? 'clientTls' : group, asked })
    return tls && Object.freeze({ host: address.host, port: address.port, tls })
  }
  const https =
    values.httpsPort !== undefined
      ? port('https', { host: values.httpsHost, port: values.httpsPort })
      : values.isHttpsOnly
        ? port(
            'https',
            { host: values.httpHost, port: plainPort(values.httpPort) ?? HTTPS_PORT },
            'management.listener.ssl',
          )
        : port('https', { host: values.httpHost, port: dependencies.fromVariables.http })
  const metricsTls = port('metricsTls', { host: values.metricsTlsHost, port: values.metricsTlsPort })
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

function plainPort(port: TlsPortValues['httpPort']): number | undefined {
  return port === 'none' ? undefined : port
}
