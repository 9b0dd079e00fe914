/**
 * Generates CONFIG.md from the table of settings.
 * `node packages/config/src/reference-page.ts` writes that file and keys.txt, and a test checks that they are current.
 */

import { writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { KEY_PATTERNS_FILE, keyPatterns } from './key-patterns.ts'
import { DIFFERING_KEYS } from './rabbitmq/differing-keys.ts'
import { DIFFERENCES } from './rabbitmq/ignored-keys.ts'
import { TAKEN_KEYS } from './rabbitmq/taken-keys.ts'
import { settingsTable } from './schema.ts'
import { HAZARDS } from './unsupported-keys.ts'
import { type Family, type Setting, unitSuffix } from './values/setting.ts'

export const REFERENCE_FILE = resolve(join(import.meta.dirname, '../CONFIG.md'))

const INTRODUCTION = `# Configuration reference

This page is generated from \`src/schema.ts\`. To update it, run \`node packages/config/src/reference-page.ts\`.

Flags override environment variables, which override configuration files. The main file is given with \`--config\` or
\`RABBITMQ_CONFIG_FILE\` and has the format of \`rabbitmq.conf\`: one \`key = value\` per line, \`#\` for comments, and quotes
around a value with \`#\` in it. If a key is repeated, the last value wins. Sizes accept units such as \`500MB\` and \`2GiB\`,
and durations accept \`30s\` and \`15m\`. \`include other.conf\`, \`$(VARIABLE)\`, \`$(key)\` and \`$(<file)\` are supported.

An unknown key, an invalid value or an unreadable file prevents the start (exit code 78), and the error names the line.
If RabbitMQ accepts a number that is outside Warren's range, the node uses the nearest supported value and logs a warning.
`

const OF_RABBITMQ = `## Using a RabbitMQ configuration

Beside a main file named \`rabbitmq.conf\`, and in [the service's](../docs/install.md#configuring-the-service) \`/etc/warren\`,
the node also reads these files if they exist:

${table([
  ['File', 'Variable for another location', 'Content'],
  ['`conf.d/*.conf`', '`RABBITMQ_CONFIG_FILES`', 'keys that override the main file'],
  ['`advanced.config`', '`RABBITMQ_ADVANCED_CONFIG_FILE`', 'Erlang terms that override all keys'],
  ['`rabbitmq-env.conf`', '`RABBITMQ_CONF_ENV_FILE`', 'defaults for environment variables'],
  [
    '`enabled_plugins`',
    '`RABBITMQ_ENABLED_PLUGINS_FILE`',
    'plugins, such as `rabbitmq_mqtt`; those that Warren lacks are logged',
  ],
])}

\`WARREN_CONFIG_DIR\` names a directory in which the node finds these files whatever the main file is, and by default the
main file too. \`WARREN_VOLUME\` names a directory with the layout of \`/var/lib/rabbitmq\`: it, \`RABBITMQ_MNESIA_BASE\` and
\`RABBITMQ_MNESIA_DIR\` then place the data directory and the PID file. [The image](../docs/containers.md) sets both.

Every RabbitMQ key on this page can also be written in Erlang terms, under RabbitMQ's name for it: in
\`advanced.config\`, in a classic \`rabbitmq.config\` as the main file, or in \`RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS\`
(\`-rabbit heartbeat 30\`), which overrides the files. As in RabbitMQ, such a setting replaces the whole group of keys:
\`ssl_options\` in \`advanced.config\` replaces all \`ssl_options.*\` lines.

### Keys that differ from RabbitMQ

These keys take effect, but their default or meaning differs from that in RabbitMQ 4.2. \`warren --check\` prints
\`Differs from RabbitMQ\` for each one that applies to a configuration.

${table([['Keys', 'Difference', 'Warren', 'RabbitMQ'], ...DIFFERING_KEYS.map(differingRow)])}

### Encrypted values

Values from RabbitMQ's \`rabbitmqctl encode\` and \`encrypt_conf_value\` are decrypted: \`{encrypted, <<"...">>}\` anywhere in
Erlang terms, and \`encrypted:...\` as the value of a password. A value that cannot be decrypted prevents the start. Give
the passphrase in \`advanced.config\`, directly or as a file, with \`cipher\`, \`hash\` and \`iterations\` if they are not the
defaults. \`{passphrase, prompt}\` is not supported.

\`\`\`erlang
[{rabbit, [{config_entry_decoder, [{passphrase, {file, "/run/secrets/passphrase"}}]}]}].
\`\`\`

### Unsupported settings

Other settings of RabbitMQ 3.7 to 4.4 and its plugins have no effect, and the node lists them in one warning. However,
the node refuses to start if ignoring a setting would admit more clients or lift a limit:

${table([['Settings', 'Ignoring them would'], ...HAZARDS.map(({ settings, consequence }) => [settings, consequence])])}

The node also refuses the peer discovery backends \`aws\`, \`consul\` and \`etcd\`, and
authentication backends that it does not have.

Ignoring these settings is noticeable, so each is named in a warning that states the node's behaviour:

${table([['Settings', 'Behaviour'], ...DIFFERENCES.map(({ settings, instead }) => [settings, instead])])}

These settings are accepted without a warning, because the node already behaves in that way:
`

const VARIABLES = `## Other environment variables

These variables come from RabbitMQ, its Docker image and OpenTelemetry. \`RABBITMQ_DEFAULT_USER_FILE\` and
\`RABBITMQ_DEFAULT_PASS_FILE\` name files that hold the value. \`RABBITMQ_VM_MEMORY_HIGH_WATERMARK\` takes a fraction, a
percentage or a size. With \`RABBITMQ_USE_LONGNAME=true\`, the default node name has the fully qualified host name.
RabbitMQ variables that have no effect are listed in a warning.

In \`rabbitmq-env.conf\` the prefix \`RABBITMQ_\` is optional, and \`$NAME\`, \`$(hostname)\` and \`$(hostname -s)\` are expanded.
No shell runs, so a value that depends on another command or on a condition prevents the start, and so does a line that
reads another file.
`

export function referencePage(): string {
  const settings = Object.values<Setting<unknown> | Family<unknown>>(settingsTable('<host>'))
  const singles = settings.filter((setting) => setting.kind === 'single')
  const keys = settings.filter(
    ({ kind, key, sameAs }) => sameAs === undefined && (kind === 'family' || key !== undefined),
  )
  return [
    INTRODUCTION,
    OF_RABBITMQ,
    `${table([['Key', 'Values'], ...Object.entries(TAKEN_KEYS).map(takenRow)])}\n`,
    '## Flags\n',
    ...singles.filter(({ flag }) => flag !== undefined).map(flagSection),
    '`--help` and `--version` print their text and exit.\n',
    VARIABLES,
    `${table([['Variable', 'Meaning'], ...singles.filter(({ flag }) => flag === undefined).flatMap(variableRows)])}
`,
    '## Keys\n',
    ...keys.map(keySection),
  ].join('\n')
}

function differingRow({ keys, kind, warren, rabbitmq }: (typeof DIFFERING_KEYS)[number]): readonly string[] {
  return [keys.map((key) => `\`${key}\``).join(', '), kind, warren, rabbitmq]
}

function takenRow([key, values]: readonly [string, string]): readonly string[] {
  return [code(key.replace('$', '<name>')), values === '*' ? 'any' : values.split(' ').map(code).join(', ')]
}

function variableRows({ environment = [], key, text }: Setting<unknown>): readonly (readonly string[])[] {
  return environment.map((name) => [code(name), key === undefined ? text : code(key)])
}

/** An aligned Markdown table. The first row is the header. */
function table(rows: readonly (readonly string[])[]): string {
  const widths = rows[0]?.map((_, column) => Math.max(...rows.map((row) => row[column]?.length ?? 0))) ?? []
  const line = (cells: readonly string[]) => `| ${cells.map((cell, at) => cell.padEnd(widths[at] ?? 0)).join(' | ')} |`
  const [head = [], ...body] = rows
  return [line(head), line(widths.map((width) => '-'.repeat(width))), ...body.map(line)].join('\n')
}

function code(text: string): string {
  return `\`${text}\``
}

function flagSection(setting: Setting<unknown>): string {
  const environment = (setting.environment ?? []).map((name) => `\`${name}\``).join(' or ')
  const key = setting.key === undefined ? '' : ` Key: \`${setting.key}\`.`
  return `### \`${setting.flag}\`\n\n${setting.text}\nEnvironment: ${environment}.${key} Default: ${preset(setting)}.\n`
}

function keySection(setting: Setting<unknown> | Family<unknown>): string {
  if (setting.kind === 'family') {
    const head = `### \`${setting.key}.<${setting.memberName}>\`, \`${setting.key} = none\``
    return `${head}\n\n${setting.text}\nValue: ${setting.type.right}. Default: ${setting.defaultText}.\n`
  }
  const aliases = setting.aliases === undefined ? '' : `, \`${setting.aliases.join('`, `')}\``
  return `### \`${setting.key}\`${aliases}\n\n${setting.text}\nValue: ${setting.type.right}${unitSuffix(setting)}. Default: ${preset(setting)}.\n`
}

function preset(setting: Setting<unknown>): string {
  return setting.defaultText ?? `\`${String(setting.default)}\``
}

if (import.meta.main) {
  writeFileSync(REFERENCE_FILE, referencePage())
  writeFileSync(KEY_PATTERNS_FILE, keyPatterns())
}
