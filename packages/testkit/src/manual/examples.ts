/** Decides where each example of the manual is executed. scripts/docs/README.md describes the marks of a fence. */
import { readdirSync, readFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { type CodeBlock, readMarkdown, reasonNotRun } from '../markdown/index.ts'

export const MANUAL = resolve(import.meta.dirname, '../../../docs')

/**
 * The examples of these pages need a clone, because they run its client programs or its npm package. Every other page
 * is for operators, and runs on the service.
 */
export const CLONE_PAGES: readonly string[] = [
  'amqp-1-0.md',
  'consumer-groups.md',
  'getting-started.md',
  'install.md',
  'mqtt.md',
  'publisher-confirms.md',
  'stomp.md',
  'stream-protocol.md',
  'streams.md',
  'tracing.md',
  'transactions.md',
  'tutorials.md',
]

/** The only reasons for which an operator's page may keep a block out of its run on the service. */
export const OPERATOR_REASONS: readonly string[] = [
  'needs systemd', // The tests of the installation run such a block on machines that they have prepared for it.
  'needs Docker',
  'needs Kubernetes',
  'needs a second Kubernetes cluster',
]

export interface Example extends CodeBlock {
  /** The title of the section, without those of its subsections. */
  readonly section: string
}

/** The blocks of commands in a Markdown file, except those that are marked `not run`. */
export function examplesOf(file: string): readonly Example[] {
  const { blocks, prose } = readMarkdown(readFileSync(file, 'utf8'))
  const sectionOf = ({ line }: CodeBlock): string =>
    (prose.slice(0, line).findLast((text) => /^##? /.test(text)) ?? '').replace(/^#+ /, '')
  return blocks
    .filter((block) => /^(?:sh|console)$/.test(block.language) && reasonNotRun(block) === undefined)
    .map((block) => ({ ...block, section: sectionOf(block) }))
}

/** The names of the pages that have examples for the service. */
export function operatorPages(): readonly string[] {
  return readdirSync(MANUAL).filter(
    (page) => page.endsWith('.md') && !CLONE_PAGES.includes(page) && examplesOf(join(MANUAL, page)).length > 0,
  )
}
