/** Options of the HTTP API's responses: path prefix, sessions, CORS, security headers, statistics and the access log. */
import { fail, ok } from '@warren/kernel'
import { family, optional, single, type ValuesOf } from '../values/setting.ts'
import { BOOLEAN, oneOf, type SettingType, text, wholeNumber } from '../values/setting-type.ts'

/** As in RabbitMQ, the slashes at either end are optional. `/` alone means no prefix. */
export const URL_PATH: SettingType<string> = {
  right: 'a URL path',
  example: '/rabbit',
  parse(value) {
    const segments = value.split('/').filter((segment) => segment !== '')
    const isValid = segments.every((segment) => /^[\w.~@:+=,!$&*()-]+$/.test(segment) && !/^\.\.?$/.test(segment))
    return isValid ? ok(segments.map((segment) => `/${segment}`).join('')) : fail('not a valid path')
  },
}

/** A value in three quotes may span lines. An empty value means no header. */
export const HEADER_VALUE: SettingType<string> = {
  right: 'an HTTP header value',
  example: 'DENY',
  parse(value) {
    const line = value.replace(/\s+/g, ' ').trim()
    return /^[ -~]*$/.test(line) ? ok(line) : fail('only printable ASCII characters are allowed')
  },
}

/** By the last name of their keys. */
const HEADER_NAMES = {
  content_type_options: 'x-content-type-options',
  frame_options: 'x-frame-options',
  referrer_policy: 'referrer-policy',
  xss_protection: 'x-xss-protection',
} as const
const UNKNOWN_HEADER: SettingType<string> = {
  right: `one of the names ${Object.keys(HEADER_NAMES).join(', ')}`,
  example: 'management.headers.frame_options = DENY',
  parse: () => fail('unknown header'),
}

export const HTTP_ANSWER_SETTINGS = {
  httpPathPrefix: optional({
    key: 'management.path_prefix',
    type: URL_PATH,
    text: 'Prefix for all paths of the HTTP API and the console, for use behind a shared reverse proxy: `/rabbit/api/overview`.',
  }),
  httpSessionMinutes: single({
    key: 'management.login_session_timeout',
    type: wholeNumber(1, 525_600, 480),
    default: 480,
    unit: 'minutes',
    text: 'Lifetime of a console session.',
  }),
  httpOrigins: family({
    key: 'management.cors.allow_origins',
    memberName: 'name',
    type: text('an origin, or *', 'https://console.example'),
    text: 'Origins that may call the HTTP API from a browser (CORS); `*` allows all.',
  }),
  httpOriginSeconds: single({
    key: 'management.cors.max_age',
    type: wholeNumber(0, 86_400, 1800),
    default: 1800,
    unit: 'seconds',
    text: 'Time for which a browser may cache the response to a CORS preflight request.',
  }),
  httpContentPolicy: optional({
    key: 'management.csp.policy',
    type: { ...HEADER_VALUE, example: "default-src 'self'" },
    defaultText: "RabbitMQ's default policy",
    text: 'The `Content-Security-Policy` header of the HTTP API. The console has a stricter policy of its own, and its pages carry both.',
  }),
  httpTransportPolicy: optional({
    key: 'management.hsts.policy',
    type: { ...HEADER_VALUE, example: 'max-age=31536000' },
    text: 'The `Strict-Transport-Security` header of the HTTP API and the console.',
  }),
  httpHeaders: family({
    key: 'management.headers',
    memberName: 'name',
    type: HEADER_VALUE,
    typeOf: (name) => (Object.hasOwn(HEADER_NAMES, name) ? HEADER_VALUE : UNKNOWN_HEADER),
    text: "Headers of the HTTP API and the console: `content_type_options`, `frame_options`, `referrer_policy` and `xss_protection`. The console's files keep their own `nosniff` and `no-referrer`.",
  }),
  isHttpWithoutStatistics: single({
    key: 'management.disable_stats',
    type: BOOLEAN,
    default: false,
    text: 'Whether lists of queues, exchanges and virtual hosts omit statistics, unless a request has `disable_stats=false`. Also turns off the recording of chart history.',
  }),
  isMetricsCollectorDisabled: single({
    key: 'management_agent.disable_metrics_collector',
    type: BOOLEAN,
    default: false,
    text: 'Whether the node skips recording chart history in the background. Current figures and rates remain available.',
  }),
  permitsMetricsCollection: single({
    key: 'deprecated_features.permit.management_metrics_collection',
    type: BOOLEAN,
    default: true,
    isLenient: true,
    text: '`false` turns off the recording of chart history.',
  }),
  httpRatesMode: single({
    key: 'management.rates_mode',
    type: oneOf({ none: 'none', basic: 'basic', detailed: 'detailed' }, 'none'),
    default: 'basic',
    text: '`none` turns off the recording of chart history. `detailed` is the same as `basic`.',
  }),
  hasHttpQueueTotals: single({
    key: 'management.enable_queue_totals',
    type: BOOLEAN,
    default: false,
    text: 'Whether queue lists keep their message counts when `management.disable_stats` is on.',
  }),
  accessLogDirectory: optional({
    key: 'http_dispatch.access_log_dir',
    type: text('a directory', '/var/log/warren/http'),
    isLenient: true,
    text: 'Overrides `management.http_log_dir`.',
  }),
  httpLogDirectory: optional({
    key: 'management.http_log_dir',
    type: text('a directory', '/var/log/warren/http'),
    text: 'Directory for the access log of the HTTP API and the Prometheus endpoint, with one file per hour (`access.log.2026_12_31_23`).',
  }),
}

export interface HttpAnswers {
  readonly pathPrefix: string
  readonly cors: { readonly origins: readonly string[]; readonly maxAgeSeconds: number }
  readonly securityHeaders: Readonly<Record<string, string>>
  readonly presets: Readonly<Record<string, string>>
  /** The lifetime of a console session. */
  readonly sessionMs: number
  readonly recordsHistory: boolean
}

export function httpAnswersOf(values: Omit<ValuesOf<typeof HTTP_ANSWER_SETTINGS>, 'httpLogDirectory'>): HttpAnswers {
  const { httpPathPrefix = '', httpOrigins, httpOriginSeconds, isHttpWithoutStatistics, hasHttpQueueTotals } = values
  const headers: (readonly [string, string])[] = [
    ['content-security-policy', values.httpContentPolicy ?? ''],
    ['strict-transport-security', values.httpTransportPolicy ?? ''],
    ...Object.entries(HEADER_NAMES).map(([key, name]) => [name, values.httpHeaders?.get(key) ?? ''] as const),
  ]
  return {
    pathPrefix: httpPathPrefix,
    sessionMs: values.httpSessionMinutes * 60_000,
    recordsHistory:
      values.permitsMetricsCollection &&
      !isHttpWithoutStatistics &&
      !values.isMetricsCollectorDisabled &&
      values.httpRatesMode !== 'none',
    cors: { origins: [...(httpOrigins?.values() ?? [])], maxAgeSeconds: httpOriginSeconds },
    securityHeaders: Object.fromEntries(headers.filter(([, value]) => value !== '')),
    presets: {
      ...(isHttpWithoutStatistics ? { disable_stats: 'true' } : {}),
      ...(hasHttpQueueTotals ? { enable_queue_totals: 'true' } : {}),
    },
  }
}
