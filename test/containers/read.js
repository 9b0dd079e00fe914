// Reads the files for containers with the packages of this folder, which only JavaScript may import: the clone does not install them.
// Prints what is wrong, a line each, then one JSON object with what the image says of itself.
// Arguments: Dockerfile, Compose file, manifest, further Compose files.
import { readFileSync } from 'node:fs'
import { DCLinter } from 'dclint'
import { DockerfileParser } from 'dockerfile-ast'
import { validate } from 'dockerfile-utils'
import { parseAllDocuments } from 'yaml'

const [dockerfile, compose, manifest, ...otherComposeFiles] = process.argv.slice(2)
const problems = [...inDockerfile(), ...[compose, ...otherComposeFiles].flatMap(inCompose)]
for (const document of parseAllDocuments(readFileSync(manifest, 'utf8'))) problems.push(...(await inObject(document)))
for (const problem of problems) console.log(problem)
console.log(JSON.stringify(image()))

function inDockerfile() {
  const found = validate(readFileSync(dockerfile, 'utf8'))
  return found.map(({ range, message }) => `${dockerfile}:${range.start.line + 1}: ${message}`)
}

/** Against the schema of Compose. Matters of taste are the formatter's. */
function inCompose(compose) {
  const [result] = new DCLinter({ rules: {}, quiet: true, debug: false, exclude: [] }).lintFiles([compose], false)
  const errors = result.messages.filter(({ type }) => type === 'error')
  return errors.map(({ line, message }) => `${compose}:${line}: ${message}`)
}

/** Against the schema of Kubernetes. */
async function inObject(document) {
  if (document.errors.length > 0) return document.errors.map(({ message }) => `${manifest}: ${message}`)
  const object = document.toJS()
  const kinds = await import(`kubernetes-models/${object.apiVersion}/${object.kind}`)
  try {
    new kinds[object.kind](object).validate()
    return []
  } catch (error) {
    return [`${manifest}: ${object.kind} ${object.metadata?.name}: ${error.message}`]
  }
}

/** Of the last stage: its variables, and the commands that start it and ask for its health. */
function image() {
  const parsed = DockerfileParser.parse(readFileSync(dockerfile, 'utf8'))
  const words = (instruction) => JSON.parse(instruction.getRawArgumentsContent().replace(/^.*?(?=\[)/s, ''))
  const properties = parsed.getENVs().flatMap((env) => env.getProperties())
  return {
    environment: Object.fromEntries(properties.map((property) => [property.getName(), property.getValue()])),
    command: words(parsed.getCMDs()[0]),
    health: words(parsed.getHEALTHCHECKs()[0]),
  }
}
