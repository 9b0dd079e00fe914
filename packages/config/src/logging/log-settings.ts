/** The settings of the log and of the audit log. */
import { lenient, optional, prefixed, single } from '../values/setting.ts'
import { BOOLEAN, oneOf, text } from '../values/setting-type.ts'
import { COLOR_SETTINGS } from './log-colors.ts'
import { rotationSettings } from './log-rotation.ts'
import { LOG_FORMATS, LOG_LEVELS, outputSettings, styleSettings } from './log-style.ts'
import { SYSLOG_SETTINGS } from './syslog-settings.ts'

/** The log scope for each of RabbitMQ's categories that has one. */
export const CATEGORY_SCOPES = {
  connection: 'connection',
  channel: 'channel',
  queue: 'queue',
  federation: 'federation',
  ra: 'raft',
  user: 'user',
} as const
export type LogCategory = keyof typeof CATEGORY_SCOPES

export const LOG_SETTINGS = {
  auditDirectory: optional({
    key: 'log.audit.dir',
    type: text('a directory', '/var/log/warren'),
    defaultText: 'no audit log',
    text: 'Directory for the audit log of logins and changes, with user, address and action as JSON lines in one file per day.',
  }),
  logLevel: optional({
    key: 'log.console.level',
    type: oneOf(LOG_LEVELS, 'info'),
    defaultText: 'the value of log.default.level',
    text: 'Minimum level of the events that are logged to the console.',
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
  ...categorySettings('connection'),
  ...categorySettings('channel'),
  ...categorySettings('queue'),
  ...lenient({
    ...categorySettings('federation'),
    ...categorySettings('ra'),
    ...categorySettings('user'),
    defaultLogLevel: single({
      key: 'log.default.level',
      type: oneOf(LOG_LEVELS, 'info'),
      default: 'info' as const,
      text: 'Minimum level for the outputs that have no level of their own.',
    }),
    hasConsoleLog: single({
      key: 'log.console',
      type: BOOLEAN,
      default: true,
      text: 'Whether the node logs to the console.',
    }),
    logStream: single<'stdout' | 'stderr'>({
      key: 'log.console.stdio',
      type: oneOf({ stdout: 'stdout', stderr: 'stderr' }, 'stderr'),
      default: 'stdout',
      text: 'The stream of the console log.',
    }),
    ...styleSettings('log', 'log.console'),
    ...COLOR_SETTINGS,
    logDirectory: optional({
      key: 'log.dir',
      type: text('a directory', '/var/log/warren'),
      defaultText: 'log in the data directory; in the image, /var/log/rabbitmq',
      text: 'Directory of the log files.',
      environment: ['RABBITMQ_LOG_BASE'],
    }),
    logFile: optional({
      key: 'log.file',
      type: text('a file name, or false', 'warren.log'),
      defaultText:
        "none; the node name with .log if the file's directory, level, formatter or rotation is set, or if the console and syslog are off",
      text: 'The log file, relative to `log.dir`. `-` stands for the console. Lines that cannot be written go to the console. `log.file.level` and `log.file.formatter.*` work like those of the console. `log.default.rotation.*` and the `rotation.*` of a category work like `log.file.rotation.*`.',
      environment: ['RABBITMQ_LOGS'],
    }),
    ...outputSettings('fileLog', 'log.file'),
    ...rotationSettings('fileLog', 'log.file'),
    ...rotationSettings('defaultLog', 'log.default'),
    ...SYSLOG_SETTINGS,
    hasExchangeLog: single({
      key: 'log.exchange',
      type: BOOLEAN,
      default: false,
      text: 'Whether the node also publishes its log to the topic exchange `amq.rabbitmq.log` in the default virtual host, with the level as the routing key. `log.exchange.level` and `log.exchange.formatter.*` work like those of the console.',
    }),
    ...outputSettings('exchangeLog', 'log.exchange'),
  }),
}

function categorySettings<Category extends LogCategory>(category: Category) {
  const scope = CATEGORY_SCOPES[category]
  return prefixed(category, {
    LogLevel: optional({
      key: `log.${category}.level`,
      type: oneOf(LOG_LEVELS, 'warn'),
      defaultText: 'the level of each output',
      text: `Log level of the \`${scope}\` scope.`,
    }),
    ...lenient({
      LogFile: optional({
        key: `log.${category}.file`,
        type: text('a file name', `${category}.log`),
        text: `File for the events of the \`${scope}\` scope, which the other outputs then omit.`,
      }),
      ...rotationSettings('Log', `log.${category}`),
    }),
  })
}
