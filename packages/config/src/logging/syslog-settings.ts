/** Logging to a syslog server. */
import { fail, ok } from '@warren/kernel'
import { type OutgoingTls, outgoingTlsOf, outgoingTlsSettings } from '../tls/outgoing-tls.ts'
import type { TlsDependencies } from '../tls/tls-options.ts'
import { single, type ValuesOf } from '../values/setting.ts'
import { BOOLEAN, oneOf, type SettingType, strict, text, wholeNumber } from '../values/setting-type.ts'
import { outputSettings } from './log-style.ts'

const TLS = 'log.syslog.ssl_options'
/** In the order of their codes (RFC 5424 §6.2.1). */
const FACILITIES = `kern user mail daemon auth syslog lpr news uucp cron authpriv ftp ntp audit alert clock
local0 local1 local2 local3 local4 local5 local6 local7`.split(/\s/)
/** Without one of these settings, the log could reach the wrong server, or be sent unencrypted. */
const ESSENTIAL =
  /^log\.syslog\.(?:host|ip|port|transport|protocol|ssl_options\.(?:cacert|cert|key|verify|partial_chain|crl_|versions|depth))/

const IDENTITY: SettingType<string> = {
  right: '1 to 48 ASCII characters without spaces',
  example: 'warren',
  parse: (value) => (/^[!-~]{1,48}$/.test(value) ? ok(value) : fail('not a valid name')),
}

export const SYSLOG_SETTINGS = {
  hasSyslog: single({
    key: 'log.syslog',
    type: BOOLEAN,
    default: false,
    text: 'Whether the node logs to syslog. `log.syslog.level` and `log.syslog.formatter.*` work like those of the console.',
  }),
  syslogHost: single({
    key: 'log.syslog.host',
    aliases: ['log.syslog.ip'],
    type: text('a host name or an address', 'logs.example.org'),
    default: '127.0.0.1',
    text: 'The syslog server.',
  }),
  syslogPort: single({
    key: 'log.syslog.port',
    type: strict(wholeNumber(1, 65_535, 514)),
    default: 514,
    text: 'Port of the syslog server.',
  }),
  syslogTransport: single({
    key: 'log.syslog.transport',
    type: oneOf({ udp: 'udp', tcp: 'tcp', tls: 'tls', ssl: 'tls' }, 'tcp'),
    default: 'udp',
    text: 'Transport to the syslog server. While the server is unreachable, up to 1 MiB of lines wait, and they also go to the console.',
  }),
  syslogProtocol: single<SyslogConfig['protocol']>({
    key: 'log.syslog.protocol',
    type: oneOf({ rfc3164: 'rfc3164', rfc5424: 'rfc5424' }, 'rfc5424'),
    default: 'rfc3164',
    text: 'Format of syslog messages. TLS always uses `rfc5424`.',
  }),
  syslogIdentity: single({
    key: 'log.syslog.identity',
    type: IDENTITY,
    default: 'rabbitmq-server',
    text: 'Application name in syslog messages.',
  }),
  syslogFacility: single({
    key: 'log.syslog.facility',
    type: oneOf<string>({ kernel: 'kern', ...Object.fromEntries(FACILITIES.map((name) => [name, name])) }, 'local0'),
    default: 'daemon',
    text: 'Facility of syslog messages.',
  }),
  ...outputSettings('syslog', 'log.syslog'),
  ...outgoingTlsSettings('syslogTls', TLS),
}

export interface SyslogConfig {
  readonly host: string
  readonly port: number
  readonly isUdp: boolean
  readonly tls: OutgoingTls | undefined
  readonly protocol: 'rfc3164' | 'rfc5424'
  readonly identity: string
  readonly facility: number
}

/** Earlier releases started with any syslog setting, so one that cannot be honoured turns only syslog off. */
export function syslogOf(
  values: ValuesOf<typeof SYSLOG_SETTINGS>,
  ignoredKeys: readonly string[],
  dependencies: TlsDependencies,
): SyslogConfig | undefined {
  if (!values.hasSyslog) return undefined
  const problems = ignoredKeys.filter((key) => ESSENTIAL.test(key)).map((key) => `${key} cannot be applied`)
  const tls =
    values.syslogTransport === 'tls'
      ? outgoingTlsOf('syslogTls', TLS, values, { ...dependencies, problems })
      : undefined
  if (problems.length > 0) {
    dependencies.warnings.push(`log.syslog is off: ${problems.join('; ')}`)
    return undefined
  }

  return {
    host: values.syslogHost,
    port: values.syslogPort,
    isUdp: values.syslogTransport === 'udp',
    tls,
    protocol: tls === undefined ? values.syslogProtocol : 'rfc5424',
    identity: values.syslogIdentity,
    facility: FACILITIES.indexOf(values.syslogFacility),
  }
}
