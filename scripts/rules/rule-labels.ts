/**
 * Checks the labels of rules, such as STREAM-2. A rule is stated by a line of a file's header that begins with its label.
 * It is *executed* if a test, a transcript, an assertion, a simulator check or a planted fault cites the label. Nothing
 * here depends on the folder that a file is in.
 */

export interface RuleFile {
  readonly path: string
  readonly text: string
}

/** The guards exclude a part of a longer name, such as MQTT-3.3.4-6 in the MQTT specification. */
const LABEL = /(?<![\w-])[A-Z]{2,}(?:-[A-Z]{2,})?-\d{1,2}(?![\w-]|\.\d)/g
const DEFINITION = /^(?: \*|\/\/) ([A-Z]{2,}(?:-[A-Z]{2,})?-\d{1,2}) [A-Z`"]/gm
/** The names of standards and encodings have the form of a label. */
const STANDARD = /^(?:UTF|UCS|SHA|CRC|SCRAM-SHA|HMAC-SHA|PKCS|ISO|BSD)-/
const TEST_FILE = /\.test\.ts$|\.txt$/
const COMMENT = /^\s*(?:\/\*|\*|\/\/).*|\s\/\/ .*/
const LABELS_ONLY = /(?:\/\/|\/\*\*)(?: (?:Hot\.|See|and|to|LABEL[,;.]?))+(?: \*\/)?$/
const CHECK = /\b(?:assert\w*|fail)\(/

export function labelsIn(text: string): readonly string[] {
  return (text.match(LABEL) ?? []).filter((label) => !STANDARD.test(label))
}

export function rulesDefinedIn(text: string): readonly string[] {
  return [...text.matchAll(DEFINITION)].flatMap(([, label = '']) => labelsIn(label))
}

function prefixOf(label: string): string {
  return label.slice(0, label.lastIndexOf('-'))
}

/** Outside of tests, a label counts in code, such as the message of a check, and in the comment after a check. */
function rulesExecutedBy({ path, text }: RuleFile): readonly string[] {
  if (TEST_FILE.test(path)) return labelsIn(text.replace(DEFINITION, ''))
  if (!path.endsWith('.ts') || labelsIn(text).length === 0) return []
  return text.split('\n').flatMap((line) => {
    const code = line.replace(COMMENT, '')
    return labelsIn(CHECK.test(code) ? line : code)
  })
}

/** The lines whose comment has labels but no words. The comment after a check may, because it cites the check's rule. */
function wordlessLines(text: string): readonly number[] {
  return text.split('\n').flatMap((line, index) => {
    const isWordless = labelsIn(line).length > 0 && LABELS_ONLY.test(line.replace(LABEL, 'LABEL'))
    return isWordless && !CHECK.test(line) ? [index + 1] : []
  })
}

/** A reader takes prefixes that differ only in a hyphen or a plural for the same set of rules. */
function confusablePrefixes(prefixes: Iterable<string>): readonly string[] {
  const alike = Map.groupBy(prefixes, (prefix) => prefix.replace(/-|S$/g, ''))
  return [...alike.values()]
    .filter((group) => group.length > 1)
    .map((group) => `the rule prefixes ${group.join(' and ')} are too similar: rename one`)
}

/** Returns the problems. */
export function checkRules(files: readonly RuleFile[]): readonly string[] {
  const problems: string[] = []
  const definitions = new Map<string, string>()
  for (const { path, text } of files.filter(({ path }) => path.endsWith('.ts'))) {
    for (const label of rulesDefinedIn(text)) {
      const other = definitions.get(label)
      if (other !== undefined) problems.push(`${path}: states the rule ${label}, which ${other} states too`)
      else definitions.set(label, path)
    }
  }
  const prefixes = new Set([...definitions.keys()].map(prefixOf))
  problems.push(...confusablePrefixes(prefixes))
  for (const { path, text } of files) {
    for (const line of TEST_FILE.test(path) ? [] : wordlessLines(text)) {
      problems.push(`${path}:${line}: the comment is only a rule's label: give the reason in words, or delete it`)
    }
    for (const label of new Set(labelsIn(text))) {
      if (TEST_FILE.test(path) && !prefixes.has(prefixOf(label))) continue // Test data, such as the name WORKER-2.
      if (!definitions.has(label)) problems.push(`${path}: cites the rule ${label}, which no file header states`)
    }
  }
  const executed = new Set(files.flatMap(rulesExecutedBy))
  for (const [label, path] of definitions) {
    if (!executed.has(label)) {
      problems.push(`${path}: no test, assertion, simulator check or planted fault cites the rule ${label}`)
    }
  }
  return problems
}
