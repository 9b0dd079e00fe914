/** `ctl migrate`, which RabbitMQ's command line does not have. */
import type { CommandDeclaration } from '../../spec/command-spec.ts'
import { migrationExitCode, migrationText } from './migration-text.ts'

const BANNERS: ReadonlyMap<string, string> = new Map([
  ['plan', 'Planning the migration; nothing is changed ...'],
  ['start', 'Starting the migration ...'],
  ['back', 'Migrating back to RabbitMQ ...'],
  ['status', 'Querying both brokers ...'],
  ['verify', 'Checking that every moved message has arrived; this can take 30 seconds ...'],
  ['finish', 'Finishing the migration ...'],
])

export const MIGRATE_SPEC: CommandDeclaration = {
  name: 'migrate',
  section: 'Operations',
  summary: 'Migrates definitions and messages from a running RabbitMQ, or back to it',
  usage:
    '(plan | start | back [--dry-run]) [<address>] [--password-file <file>] [--amqp <addresses>] [--exclude <pattern>] [--include <pattern>] [--restart-ttl] | (plan | start) <file> | status | verify | finish [--force]',
  arguments: [
    {
      name: 'step',
      text: 'plan, status and verify change nothing; start and back can be repeated; finish ends the migration',
    },
    {
      name: 'address',
      text: "RabbitMQ's HTTP API, http://USER@HOST:15672 (ctl prompts for the password), or an exported definitions file. Default: the address of the migration in progress",
      isOptional: true,
    },
  ],
  options: [
    { flags: '--password-file <file>', text: 'reads the password from this file; - is standard input' },
    { flags: '--amqp <addresses>', text: 'comma-separated AMQP addresses, if not the port that the HTTP API reports' },
    { flags: '--exclude <pattern>', text: 'does not move the messages of queues whose names match' },
    { flags: '--include <pattern>', text: 'moves the messages of excluded queues whose names match' },
    { flags: '--restart-ttl', text: 'also moves the messages of wait queues, which restarts their TTL' },
    { flags: '--dry-run', text: 'with back: shows the plan and changes nothing' },
    { flags: '--force', text: 'with finish: finishes although messages or clients remain' },
  ],
  banner: ({ arguments: [step = ''], options }) => {
    const banner = BANNERS.get(options['dry-run'] === true ? 'plan' : step)
    return banner === undefined ? [] : [banner]
  },
  result: { kind: 'facts', text: migrationText },
  exitCodeOf: migrationExitCode,
}
