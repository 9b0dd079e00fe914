/** The commands that operator actions declare, from the table that `scripts/generate/generate-actions.ts` writes. */
import { assert } from '@warren/kernel'
import type { Json } from '@warren/rpc/client'
import { isFacts } from '../../output/facts.ts'
import type { ArgumentSpec, Invocation, PartialSpec, Result } from '../../spec/command-spec.ts'
import { type ActionCommand, indented, listCommand, named } from '../../spec/spec-parts.ts'
import { ACTION_COMMANDS } from '../generated/action-commands.ts'

export const ACTION_SPECS: readonly PartialSpec[] = ACTION_COMMANDS.map(specOf)

/** A command of an action, with the parts that its declaration cannot express, such as RabbitMQ's tables. */
export function adapted(name: string, parts: Partial<PartialSpec>): PartialSpec {
  const declared = ACTION_SPECS.find((spec) => spec.name === name)
  assert(declared !== undefined, `no action declares the command ${name}`)
  return { ...declared, ...parts }
}

type Fill = (template: string, invocation: Invocation, value?: Json) => string

function specOf({ sentAs, banner, refusesEmpty, output, ...parts }: ActionCommand): PartialSpec {
  const fill: Fill = (template, invocation, value) => filled(template, parts.arguments ?? [], invocation, value)
  const spec = {
    ...parts,
    requestName: ({ options }: Invocation) =>
      parts.options?.find((one) => one.sentAs !== undefined && options[one.flags.slice(2)] === true)?.sentAs ??
      sentAs ??
      parts.name,
    ...(banner !== undefined && { banner: (invocation: Invocation) => fill(banner, invocation) }),
    ...(refusesEmpty !== undefined && { check: named(refusesEmpty) }),
  }
  if (output?.kind !== 'list') return { ...spec, result: resultOf(output, fill) }
  const { kind: _, ...columns } = output
  return { ...listCommand({ ...spec, ...columns }), section: spec.section }
}

function resultOf(output: Exclude<ActionCommand['output'], { kind: 'list' }>, fill: Fill): Result {
  if (output === undefined) return { kind: 'done' }
  if (output.kind === 'text') {
    return { ...output, kind: 'done', text: (value, { invocation }) => fill(output.text, invocation, value) }
  }
  const { text } = output
  return {
    kind: 'facts',
    text: (value, { invocation }) => (text === undefined ? indented(value) : `${fill(text, invocation, value)}\n`),
  }
}

/** One pass, so that a value which looks like a placeholder is printed as it is. */
function filled(template: string, declared: readonly ArgumentSpec[], invocation: Invocation, value?: Json): string {
  const placeholder = /<([^<>]+)>|\{(vhost|node|value)(?:\.(\w+))?\}/g
  return template.replace(placeholder, (whole, argument?: string, name?: string, field?: string) => {
    if (name === 'vhost' || name === 'node') return invocation[name]
    if (name === 'value') return String(field !== undefined && isFacts(value) ? value[field] : value)
    const given = invocation.arguments
    const at = declared.findIndex((one) => one.name === argument)
    if (at < 0) return whole
    return declared[at]?.isVariadic === true ? given.slice(at).join(', ') : (given[at] ?? '')
  })
}
