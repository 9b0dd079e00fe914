/** Options of the HTTP API's responses: path prefix, sessions, CORS, statistics and the access log. */
import { fail, ok } from '@warren/kernel'
import { family, optional, single } from '../setting.ts'
import type { SettingValues } from '../setting-source.ts'
import { BOOLEAN, type SettingType, text, wholeNumber } from '../setting-type.ts'

/** As in RabbitMQ, the slashes at either end are optional. `/` alone means no prefix. */
const PREFIX: SettingType<string> = {
  right: 'a URL path',
  example: '/rabbit',
  parse(value) {
    const segments = value.split('/').filter((segment) => segment !== '')
    const isValid = segments.every((segment) => /^[\w.~@:+=,!$&*()-]+$/.test(segment) && !/^\.\.?$/.test(segment))
    return isValid ? ok(segments.map((segment) => `/${segment}`).join('')) : fail('not a valid path')
  },
}

export function httpAnswerSettings() {
  return {
    httpPathPrefix: optional({
      key: 'management.path_prefix',
      type: PREFIX,
      defaultText: 'none',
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
      defaultText: 'none',
      text: 'Origins that may call the HTTP API from a browser (CORS); `*` allows all.',
    }),
    httpOriginSeconds: single({
      key: 'management.cors.max_age',
      type: wholeNumber(0, 86_400, 1800),
      default: 1800,
      unit: 'seconds',
      text: 'Time for which a browser may cache the response to a CORS preflight request.',
    }),
    isHttpWithoutStatistics: single({
      key: 'management.disable_stats',
      type: BOOLEAN,
      default: false,
      text: 'Whether lists of queues, exchanges and virtual hosts omit statistics, unless a request has `disable_stats=false`.',
    }),
    hasHttpQueueTotals: single({
      key: 'management.enable_queue_totals',
      type: BOOLEAN,
      default: false,
      text: 'Whether queue lists keep their message counts when `management.disable_stats` is on.',
    }),
    httpLogDirectory: optional({
      key: 'management.http_log_dir',
      type: text('a directory', '/var/log/warren/http'),
      defaultText: 'none',
      text: 'Directory for the access log of the HTTP API and the Prometheus endpoint, with one file per hour (`access.log.2026_12_31_23`).',
    }),
  }
}

export interface HttpAnswers {
  readonly pathPrefix: string
  readonly cors: { readonly origins: readonly string[]; readonly maxAgeSeconds: number }
  readonly presets: Readonly<Record<string, string>>
  /** The lifetime of a console session. */
  readonly sessionMs: number
}

export function httpAnswersOf(
  values: Pick<SettingValues, Exclude<keyof ReturnType<typeof httpAnswerSettings>, 'httpLogDirectory'>>,
): HttpAnswers {
  const { httpPathPrefix = '', httpOrigins, httpOriginSeconds, isHttpWithoutStatistics, hasHttpQueueTotals } = values
  return {
    pathPrefix: httpPathPrefix,
    sessionMs: values.httpSessionMinutes * 60_000,
    cors: { origins: [...(httpOrigins?.values() ?? [])], maxAgeSeconds: httpOriginSeconds },
    presets: {
      ...(isHttpWithoutStatistics ? { disable_stats: 'true' } : {}),
      ...(hasHttpQueueTotals ? { enable_queue_totals: 'true' } : {}),
    },
  }
}
