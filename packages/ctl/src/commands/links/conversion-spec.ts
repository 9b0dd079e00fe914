/** The command line of `migrate config`, which `run/convert-config.ts` executes. */
import type { OptionSpec } from '../../spec/command-spec.ts'

export const CONVERSION_USAGE =
  'config <directory> --nodes <machines> --output <directory> [--certificates <directory>] | '

export const CONVERSION_OPTIONS: readonly OptionSpec[] = [
  {
    flags: '--nodes <machines>',
    text: 'with config, which converts a copy of /etc/rabbitmq: the new machines, as HOST or HOST=ADDRESS, comma-separated',
  },
  { flags: '--output <directory>', text: 'with config: receives the content of /etc/warren for each machine' },
  {
    flags: '--certificates <directory>',
    text: "with config: has HOST.pem and HOST-key.pem for each machine, which replace RabbitMQ's certificates",
  },
]
