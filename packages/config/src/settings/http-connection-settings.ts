/** The connection options that each of the four HTTP listeners has. */
import { duration } from '../values/amount.ts'
import { optional, prefixed, single, type ValuesOf } from '../values/setting.ts'
import { BOOLEAN, wholeNumber, withWords } from '../values/setting-type.ts'

const HOUR_MS = 3_600_000
const IDLE_MS = 60_000
const TIMEOUT = withWords(duration('ms', 1_000, HOUR_MS, IDLE_MS), { infinity: HOUR_MS })

/** The groups of keys, by the prefix of their fields. */
const GROUPS = {
  http: 'management.tcp',
  https: 'management.ssl',
  metrics: 'prometheus.tcp',
  metricsTls: 'prometheus.ssl',
} as const
type HttpListenerName = keyof typeof GROUPS

interface HttpConnections {
  readonly idleMs: number
  readonly keepAliveMs: number
  /** 0: no limit. */
  readonly requestsMax: number
  readonly compresses: boolean
}

function connectionSettings<Name extends HttpListenerName>(name: Name) {
  const named = (option: string) => ({
    key: `${GROUPS[name]}.${option}`,
    ...(name === 'http' ? { aliases: [`management.listener.server.${option}`] } : { sameAs: GROUPS.http }),
  })
  return prefixed(name, {
    IdleMs: optional({
      ...named('idle_timeout'),
      type: TIMEOUT,
      defaultText: `\`${IDLE_MS}\`; the other HTTP listeners inherit this key`,
      text: 'Time after which an HTTP connection is closed if the client neither sends a request nor reads its response.',
    }),
    KeepAliveMs: optional({
      ...named('request_timeout'),
      type: TIMEOUT,
      defaultText: 'the value of idle_timeout',
      text: 'Time for which an HTTP connection stays open between requests.',
    }),
    RequestsMax: optional({
      ...named('max_keepalive'),
      type: withWords(wholeNumber(1, 2 ** 31 - 1, 1000), { infinity: undefined }),
      defaultText: 'no limit',
      text: 'Maximum number of requests on one HTTP connection.',
    }),
    Compresses: single({
      ...named('compress'),
      type: BOOLEAN,
      default: true,
      text: 'Whether responses are compressed for clients that accept gzip. `management.ssl`, `prometheus.tcp` and `prometheus.ssl` also have `compress`, `idle_timeout`, `request_timeout` and `max_keepalive`.',
    }),
  })
}

export const HTTP_CONNECTION_SETTINGS = {
  ...connectionSettings('http'),
  ...connectionSettings('https'),
  ...connectionSettings('metrics'),
  ...connectionSettings('metricsTls'),
}

export function httpConnectionsOf(
  values: ValuesOf<typeof HTTP_CONNECTION_SETTINGS>,
  name: HttpListenerName,
): HttpConnections {
  const idleMs = values[`${name}IdleMs`] ?? values.httpIdleMs ?? IDLE_MS
  return {
    idleMs,
    keepAliveMs: values[`${name}KeepAliveMs`] ?? idleMs,
    requestsMax: values[`${name}RequestsMax`] ?? 0,
    compresses: values[`${name}Compresses`],
  }
}
