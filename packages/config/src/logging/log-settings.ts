/** Log levels, log format and the audit log. */
import { optional, single } from '../values/setting.ts'
import { oneOf, text } from '../values/setting-type.ts'

const LOG_LEVELS = {
  debug: 'debug',
  info: 'info',
  notice: 'info',
  warning: 'warn',
  warn: 'warn',
  error: 'error',
  critical: 'error',
  alert: 'error',
  emergency: 'error',
  none: 'silent',
} as const
const LOG_FORMATS = { text: 'text', plaintext: 'text', json: 'json' } as const

export const LOG_SETTINGS = {
  auditDirectory: optional({
    key: 'log.audit.dir',
    type: text('a directory', '/var/log/warren'),
    defaultText: 'no audit log',
    text: 'Directory for the audit log of logins and changes, with user, address and action as JSON lines in one file per day.',
  }),
  logLevel: single({
    key: 'log.console.level',
    type: oneOf(LOG_LEVELS, 'info'),
    default: 'info' as const,
    text: 'Minimum level of the events that are logged.',
    flag: '--log-level <level>',
    environment: ['WARREN_LOG_LEVEL', 'RABBITMQ_LOG'],
  }),
  logFormat: single({
    key: 'log.console.formatter',
    type: oneOf(LOG_FORMATS, 'text'),
    default: 'text' as const,
    text: 'Log format: one line of text or one JSON object per event.',
    flag: '--log-format <format>',
    environment: ['WARREN_LOG_FORMAT'],
  }),
  logLevelOfConnections: levelOf('connection'),
  logLevelOfChannels: levelOf('channel'),
  logLevelOfQueues: levelOf('queue'),
}

function levelOf(category: 'connection' | 'channel' | 'queue') {
  return optional({
    key: `log.${category}.level`,
    type: oneOf(LOG_LEVELS, 'warn'),
    defaultText: 'the value of log.console.level',
    text: `Log level of the \`${category}\` category.`,
  })
}
