/** Reads the variable assignments of `rabbitmq-env.conf`. RabbitMQ runs the file in a shell; Warren runs nothing. */

interface ShellVariables {
  /** Undefined for a value that needs a shell: it runs a command, or depends on a condition. */
  readonly values: ReadonlyMap<string, string | undefined>
  /** The lines that read another file (`.` or `source`), and the line of a quote that is not closed. */
  readonly unreadableLines: readonly number[]
}

/** A variable that doubles on every line would exhaust the memory. */
const VALUE_LENGTH_MAX = 65_536
const TOKEN = /\\[\s\S]|'[^']*'|"(?:\\[\s\S]|[^"\\])*"|\$\([^()\n]*\)|`[^`]*`|[\s\S]/y
const EXPANSION = /\\([\s\S])|\$\{(\w+)(?::?-([^{}$`]*))?\}|\$(\w+)|\$\(hostname(?: -s)?\)|`hostname(?: -s)?`|\$[({]|`/g
const OPENS_BLOCK = ['if', 'case', 'for', 'while', 'until']
const CLOSES_BLOCK = ['fi', 'esac', 'done']
/** Keywords, wrappers with their options, assignments and redirections: the command name is still to come. */
const PRECEDES_COMMAND = /^(?:(?:if|then|elif|else|while|until|do|!|time|command|builtin|eval)$|-|\w+=|\d*[<>])/

export function readShellVariables(
  text: string,
  environment: Readonly<Record<string, string | undefined>>,
  hostName?: string,
): ShellVariables {
  const values = new Map<string, string | undefined>()
  const unreadableLines: number[] = []
  const lookUp = (name: string): string | undefined =>
    values.has(name) ? values.get(name) : Object.hasOwn(environment, name) ? (environment[name] ?? '') : ''
  let blockDepth = 0
  for (const { words, line } of commandsOf(text.replace(/\r\n?/g, '\n'))) {
    const texts = words.map((tokens) => tokens.join(''))
    const [first = '', second = ''] = texts
    if (OPENS_BLOCK.includes(first)) blockDepth += 1
    else if (CLOSES_BLOCK.includes(first)) blockDepth -= 1
    const isQuoteOpen = words.flat().some((token) => token === '"' || token === "'")
    if (isQuoteOpen || readsAnotherFile(texts)) unreadableLines.push(line)
    // A shell rejects `NAME = value`, but its meaning is clear.
    const isSpaced = /^\w+$/.test(first) && second.startsWith('=')
    const isConditional = blockDepth > 0 || texts.some((word) => word === '&&' || word === '||')
    for (const tokens of isSpaced ? [words.flat()] : words) {
      const name = /^(\w+)=/.exec(tokens.join(''))?.[1]
      if (name !== undefined)
        values.set(name, isConditional ? undefined : expand(tokens.slice(name.length + 1), lookUp, hostName))
    }
  }
  return { values, unreadableLines }
}

/** True if `.` or `source` is a command name, and not an argument as in `cd .`. */
function readsAnotherFile(words: readonly string[]): boolean {
  let isCommand = true
  for (const word of words) {
    if (isCommand && (word === '.' || word === 'source')) return true
    isCommand = /[&|(){]$/.test(word) || (isCommand && PRECEDES_COMMAND.test(word))
  }
  return false
}

/** Splits the text into commands, their words, and the characters and quoted strings of each word. */
function* commandsOf(text: string): Generator<{ readonly words: readonly string[][]; readonly line: number }> {
  let words: string[][] = [[]]
  let line = 1
  for (let at = 0; at <= text.length;) {
    TOKEN.lastIndex = at
    let token = TOKEN.exec(text)?.[0] ?? '\n'
    if (token === '#' && words.at(-1)?.length === 0) token = /^.*/.exec(text.slice(at))?.[0] ?? token
    else if (token === '\n' || token === ';') {
      yield { words: words.filter((word) => word.length > 0), line }
      words = [[]]
    } else if (token.trim() === '') words.push([])
    else if (token !== '\\\n') words.at(-1)?.push(token)
    at += token.length
    line += token.split('\n').length - 1
  }
}

function expand(
  tokens: readonly string[],
  lookUp: (name: string) => string | undefined,
  hostName?: string,
): string | undefined {
  let isKnown = true
  let expandedLength = 0
  const substitute = (text: string, isQuoted: boolean): string =>
    text.replace(EXPANSION, (found, escaped?: string, braced?: string, fallback?: string, plain?: string) => {
      if (escaped === '\n') return ''
      if (escaped !== undefined) return isQuoted && !'$`"\\'.includes(escaped) ? found : escaped
      const name = braced ?? plain
      const value = name === undefined ? outputOf(found, hostName) : lookUp(name)
      expandedLength += value?.length ?? 0
      isKnown &&= value !== undefined && expandedLength <= VALUE_LENGTH_MAX
      return isKnown ? value || (fallback ?? '') : ''
    })
  let value = ''
  let unquoted = ''
  for (const token of [...tokens, "''"]) {
    if (/^["']/.test(token)) {
      const inner = token.slice(1, -1)
      value += substitute(unquoted, false) + (token.startsWith('"') ? substitute(inner, true) : inner)
      unquoted = ''
    } else unquoted += token
  }
  return isKnown ? value : undefined
}

/** The nodes of a cluster often share one file that names each after its host. Other commands have no known output. */
function outputOf(substitution: string, hostName: string | undefined): string | undefined {
  if (!substitution.includes('hostname')) return undefined
  return substitution.includes(' -s') ? hostName?.split('.')[0] : hostName
}
