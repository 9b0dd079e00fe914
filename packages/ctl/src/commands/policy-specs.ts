/** The commands on policies and operator policies. */
import { type CommandSpec, inSection, quoted, type SectionEntry } from '../spec/command-spec.ts'

const NAME = { name: 'name', text: 'policy name (identifier)' } as const

export const POLICY_SPECS = inSection('Policies', [
  setting({
    name: 'set_policy',
    summary: 'Sets or updates a policy',
    setBanner: 'Setting policy',
    definition: 'policy definition, a JSON document',
  }),
  clearing({ name: 'clear_policy', summary: 'Clears (removes) a policy', clearBanner: 'Clearing policy' }),
  setting({
    name: 'set_operator_policy',
    summary: 'Sets an operator policy that overrides a subset of arguments in user policies',
    setBanner: 'Setting operator policy override',
    definition:
      'a JSON document of limits: expires, message-ttl, max-length, max-length-bytes, max-in-memory-length, max-in-memory-bytes, delivery-limit, delayed-retry-type, -min, -max, -multiplier, retain-dropped, retain-dropped-bytes',
  }),
  clearing({
    name: 'clear_operator_policy',
    summary: 'Clears an operator policy',
    clearBanner: 'Clearing operator policy',
  }),
])

type Words = Pick<CommandSpec, 'name' | 'summary'>
type SettingWords = Words & { readonly setBanner: string; readonly definition: string }

function setting({ setBanner, definition: text, ...words }: SettingWords): SectionEntry {
  return {
    ...words,
    usage: '[--vhost <vhost>] [--priority <priority>] [--apply-to <apply-to>] <name> <pattern> <definition>',
    arguments: [
      NAME,
      {
        name: 'pattern',
        text: 'regular expression matched against queue and exchange names; an empty pattern matches all',
      },
      { name: 'definition', text },
    ],
    options: [
      {
        flags: '--priority <priority>',
        text: 'an integer (default: 0); of all matching policies, the one with the highest priority applies',
        isInteger: true,
      },
      {
        flags: '--apply-to <queues | exchanges | all>',
        text: 'queues, classic_queues, quorum_queues, streams, exchanges or all (default: all)',
      },
    ],
    banner: ({ vhost, arguments: [name = '', pattern = '', definition = ''], options }) => {
      const priority = quoted(String(options['priority'] ?? 0))
      return `${setBanner} ${quoted(name)} for pattern ${quoted(pattern)} to ${quoted(definition)} with priority ${priority} for vhost ${quoted(vhost)} ...`
    },
  }
}

function clearing({ clearBanner, ...words }: Words & { readonly clearBanner: string }): SectionEntry {
  return {
    ...words,
    usage: '[--vhost <vhost>] <name>',
    arguments: [NAME],
    banner: ({ vhost, arguments: [name = ''] }) => `${clearBanner} ${quoted(name)} on vhost ${quoted(vhost)} ...`,
  }
}
