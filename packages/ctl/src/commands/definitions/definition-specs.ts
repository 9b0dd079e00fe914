/** The commands that export and import definitions. */
import { badArgument, type CommandSpec, type Invocation, inSection } from '../../spec/command-spec.ts'

/** RabbitMQ also supports Erlang terms. */
const FORMAT = { flags: '--format <json>', text: 'only json is supported' } as const

export const DEFINITION_SPECS = inSection('Configuration and Environment', [
  {
    name: 'export_definitions',
    summary: 'Exports definitions in JSON to a file, or to standard output',
    usage: '<file_path | "-"> [--format <json>]',
    arguments: [{ name: 'file_path', text: 'file to write; - is standard output' }],
    options: [FORMAT],
    check: onlyJson,
    banner: ({ arguments: [file = ''] }) =>
      file === '-' ? [] : [`Exporting definitions in JSON to a file at "${file}" ...`],
  },
  {
    name: 'import_definitions',
    summary: 'Imports definitions in JSON from a file, a folder or standard input. Nothing is deleted',
    usage: '<file_path | "-"> [--format <json>] [--skip-if-unchanged]',
    arguments: [{ name: 'file_path', text: 'file or folder to read; - is standard input' }],
    options: [
      FORMAT,
      { flags: '--skip-if-unchanged', text: 'accepted for compatibility: an unchanged object is never written' },
    ],
    check: onlyJson,
    banner: ({ arguments: [file = ''] }) =>
      file === '-'
        ? 'Importing definitions in JSON from standard input ...'
        : `Importing definitions in JSON from a file at "${file}" ...`,
    result: { kind: 'done', text: () => 'Successfully imported definitions.', isAdvice: true },
  },
])

function onlyJson({ options }: Invocation): ReturnType<NonNullable<CommandSpec['check']>> {
  const format = String(options['format'] ?? 'json').toLowerCase()
  if (format === 'json') return undefined
  return badArgument(`Format should be json, and is ${format}`)
}
