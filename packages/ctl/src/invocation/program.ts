/** Determines which of RabbitMQ's programs ctl emulates. A link with the name of a program selects that program. */
const PROGRAMS = [
  'ctl',
  'rabbitmqctl',
  'rabbitmq-diagnostics',
  'rabbitmq-queues',
  'rabbitmq-streams',
  'rabbitmq-plugins',
  'rabbitmq-upgrade',
] as const
export type Program = (typeof PROGRAMS)[number]

const BY_LINK = '--script-name'

/**
 * The name comes from the link (`bin/ctl.js`), or precedes the command: `ctl -n rabbit@hare rabbitmq-plugins list`. An
 * unknown name means ctl.
 */
export function programOf(words: readonly string[]): { readonly program: Program; readonly argv: readonly string[] } {
  if (words[0] === BY_LINK) return { program: known(words[1]) ?? 'ctl', argv: words.slice(2) }
  const at = words.findIndex((word) => word !== 'ctl' && known(word) !== undefined)
  // After a command, the name is an ordinary argument.
  if (at < 0 || (at > 0 && words[0]?.startsWith('-') !== true)) return { program: 'ctl', argv: words }
  return { program: known(words[at]) ?? 'ctl', argv: words.toSpliced(at, 1) }
}

function known(name: string | undefined): Program | undefined {
  return PROGRAMS.find((program) => program === name)
}
