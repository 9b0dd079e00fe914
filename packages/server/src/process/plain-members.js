/**
 * Compiles the private members of the classes on the message path to plain properties, which V8 accesses faster
 * (decision 0025). The bundler and the loader of a clone both use it. It is JavaScript, because the bundler may run on a
 * Node that cannot strip types.
 *
 * A clone has no parser at run time, so this relies on the layout that the formatter gives a class. Its test compares
 * the result with a parser's for every file. Each line and column keeps its position.
 */

/** Plain properties are enumerable, so no instance of a class in these places may be serialised or frozen. */
const MESSAGE_PATH = [
  'amqp/src/',
  'amqp10/src/',
  'amqp10-codec/src/',
  'broker/src/',
  'codec/src/',
  'kernel/src/',
  'mqtt/src/',
  'mqtt-state/src/',
  'queue/src/',
  'resources/src/',
  'rpc/src/(?:lanes|streams)/',
  'server/src/(?:lifecycle/fence|listeners/(?:served-client|socket-transport|threads/(?:ring|socket-relay|thread-)))',
  'session/src/',
  'stomp/src/',
  'storage/src/',
  'stream-protocol/src/',
  'streams/src/',
  'transactions/src/',
]

export const MESSAGE_PATH_FILE = new RegExp(`/packages/(?:${MESSAGE_PATH.join('|')})[\\w/-]*\\.ts$`)

/** A subclass keeps its private members, because their names could collide with those of its base class. */
const BASE_CLASS = /^(?:export )?class \w+(?:<(?:(?!> extends )[^\n])*>)?(?: implements [^\n]+)? \{\r?\n.*?^\}/gms
const PRIVATE_MARK = /(?<=[\w)\]?]\.|^ +\.|^ {2}(?:(?:static|readonly|async|get|set) )*\*?)#(?=[a-z])/gm
const FIELD_WITHOUT_VALUE = /^ {2}readonly (\$?\w+):(?![^\n]* =\s)/gm

/**
 * @param {string} source TypeScript
 * @returns {string}
 */
export function withPlainMembers(source) {
  return source.replace(BASE_CLASS, (text) => withoutEarlyFields(text.replace(PRIVATE_MARK, '$$')))
}

/**
 * A declared field is `undefined` before the constructor assigns it, so V8 would no longer know its type.
 *
 * @param {string} classText
 * @returns {string}
 */
function withoutEarlyFields(classText) {
  return classText.replace(FIELD_WITHOUT_VALUE, (declaration, name) =>
    classText.includes(`\n    this.${name} =`) ? `  declare  ${name}:` : declaration,
  )
}
