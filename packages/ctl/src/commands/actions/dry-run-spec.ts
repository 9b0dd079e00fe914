/** `--dry-run` and `--confirmation`, which every command has whose action can destroy messages or access. */
import { CHECKED_PREFIX, type Json } from '@warren/rpc/client'
import { isFacts } from '../../output/facts.ts'
import type { CommandSpec, Invocation, OptionSpec, PartialSpec } from '../../spec/command-spec.ts'

const DRY_RUN: OptionSpec = { flags: '--dry-run', text: 'shows what would be lost, and changes nothing' }
const CONFIRMATION: OptionSpec = {
  flags: '--confirmation <confirmation>',
  text: 'from a dry run: refuses the command if it has other effects now, or a count has more than doubled',
}

/** A command that declares `--dry-run` itself keeps its own. */
export function withDryRunOptions(spec: PartialSpec): PartialSpec {
  if (spec.hasDryRun !== true) return spec
  const { options = [], usage } = spec
  const added = [DRY_RUN, CONFIRMATION].filter(({ flags }) => !options.some((own) => own.flags === flags))
  const words = added.map(({ flags }) => `[${flags}]`).join(' ')
  return { ...spec, options: [...options, ...added], ...(usage !== undefined && { usage: `${usage} ${words}` }) }
}

/** A node that does not know either option would run the command, so the request has a name that such a node refuses. */
export function specFor(spec: CommandSpec, options: Invocation['options']): CommandSpec {
  const isDryRun = options['dry-run'] === true && spec.options.includes(DRY_RUN)
  if (!isDryRun && !(spec.hasDryRun === true && 'confirmation' in options)) return spec
  const requestName = (invocation: Invocation): string => CHECKED_PREFIX + (spec.requestName?.(invocation) ?? spec.name)
  if (!isDryRun) return { ...spec, requestName }
  const { banner: _banner, risks: _risks, exitCodeOf: _exitCodeOf, whileDown: _whileDown, ...others } = spec
  return { ...others, requestName, result: { kind: 'facts', text: effectsText } }
}

function effectsText(effects: Json): string {
  const { summary, confirmation } = isFacts(effects) ? effects : { summary: [], confirmation: '' }
  const lines = [
    ...(Array.isArray(summary) ? summary : []),
    'This was a dry run: nothing was changed.',
    `To confirm these effects, run the command with --confirmation ${confirmation}`,
  ]
  return `${lines.join('\n')}\n`
}
