/** The command line of `migrate config`, which `run/convert-config.ts` executes. */
import type { CommandSpec, OptionSpec } from '../../spec/command-spec.ts'
import { EXIT_USAGE } from '../../spec/exit-code.ts'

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

/** An ignored option would mislead: `config --dry-run` would write files, and `start --output` would move messages. */
export const checkConversionOptions: NonNullable<CommandSpec['check']> = ({ arguments: [step], options }) => {
  const isForConfig = (name: string): boolean => CONVERSION_OPTIONS.some(({ flags }) => flags.startsWith(`--${name} `))
  const other = Object.keys(options).find((name) => isForConfig(name) !== (step === 'config'))
  return other === undefined
    ? undefined
    : { exitCode: EXIT_USAGE, text: `--${other} does not apply to migrate ${step}.` }
}
