/** The commands that back up and restore a running cluster. RabbitMQ has no equivalent commands. */
import type { Json } from '@warren/rpc/client'
import { isFacts } from '../../output/facts.ts'
import { badArgument, inSection } from '../../spec/command-spec.ts'

/** The node reports a queue that stalls, so only the size of the backup decides how long these commands take. */
const WEEK_SECONDS = 604_800
/** A million messages of 1 KiB take a little over 20 s. */
export const DEFAULT_MIB_PER_SECOND = 48

export const BACKUP_SPECS = inSection('Maintenance', [
  {
    name: 'backup',
    summary: 'Writes definitions and messages of the running cluster to a file, or to standard output',
    usage:
      '<file_path | "-"> [--vhost <vhost>] [--vhost-pattern <pattern>] [--queue-pattern <pattern>] [--mib-per-second <rate>]',
    arguments: [{ name: 'file_path', text: 'file to write; - is standard output' }],
    options: [
      {
        flags: '--vhost-pattern <pattern>',
        text: 'backs up only the virtual hosts that match this regular expression',
      },
      {
        flags: '--queue-pattern <pattern>',
        text: 'backs up only the queues and streams that match this regular expression',
      },
      {
        flags: '--mib-per-second <rate>',
        text: `limits how fast messages are read, as a whole number (default ${DEFAULT_MIB_PER_SECOND}); 0 removes the limit`,
        isNumber: true,
      },
    ],
    timeoutSeconds: WEEK_SECONDS,
    banner: ({ arguments: [file] }) => `Backing up to ${file === '-' ? 'standard output' : `"${file}"`} ...`,
    result: { kind: 'facts', text: backupText },
  },
  {
    name: 'restore',
    summary: 'Loads a backup from a file or from standard input. An interrupted restore can be run again',
    usage: '<file_path | "-"> [--dry-run] [--append] [--allow-overflow] [--skip-definitions] [--restore-id <name>]',
    arguments: [{ name: 'file_path', text: 'file to read; - is standard input' }],
    options: [
      { flags: '--dry-run', text: 'verifies the backup and the target queues, and changes nothing' },
      { flags: '--append', text: 'adds the messages to queues that are not empty' },
      { flags: '--allow-overflow', text: 'lets a length limit drop or dead-letter restored messages' },
      { flags: '--skip-definitions', text: 'restores only messages, and declares their queues if they are missing' },
      { flags: '--restore-id <name>', text: 'starts a separate restore, to load a backup that was restored before' },
    ],
    timeoutSeconds: WEEK_SECONDS,
    check: ({ hasVhost }) =>
      hasVhost ? badArgument('restore loads the whole backup, and takes no --vhost') : undefined,
    banner: ({ arguments: [file] }) => `Restoring from ${file === '-' ? 'standard input' : `"${file}"`} ...`,
    result: { kind: 'facts', text: restoreText },
  },
])

function backupText(value: Json): string {
  if (!isFacts(value)) return ''
  return `Backed up ${value['messages']} messages of ${value['queues']} queues in ${value['bytes']} bytes.\n`
}

function restoreText(value: Json): string {
  if (!isFacts(value)) return ''
  const { messages, queues, created, skipped, dry_run: isDryRun, resumed_queues: resumed } = value
  const contents = `${messages} messages of ${queues} queues`
  const lines = [
    isDryRun === true ? `The backup is intact and has ${contents}. Nothing was changed.` : `Restored ${contents}.`,
    `The backup was taken at ${created}.`,
  ]
  if (isDryRun === true && resumed !== 0)
    lines.push(`An earlier restore has begun in ${resumed} queues, and would be continued.`)
  if (resumed !== 0 && skipped !== 0) {
    lines.push(
      `${skipped} of the messages were skipped, because an earlier run had restored them. --restore-id loads them again.`,
    )
  }
  return `${lines.join('\n')}\n`
}
