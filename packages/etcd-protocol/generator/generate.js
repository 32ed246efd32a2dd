/**
 * Implements `pnpm schema`, which generates message types, codecs and schema metadata from the
 * .proto files. A test fails if the generated files are out of date.
 */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { format } from 'oxfmt'
import protobuf from 'protobufjs'
import pbjs from 'protobufjs-cli/pbjs.js'
import { messagesIn } from './names.js'
import { tablesOf } from './tables.js'
import { typesOf } from './types.js'

const PACKAGE = fileURLToPath(new URL('../', import.meta.url))
const STYLE = JSON.parse(readFileSync(join(PACKAGE, '../../.oxfmtrc.json'), 'utf8'))
const FILES = [
  'kv',
  'auth',
  'lease',
  'rpc',
  'lock',
  'election',
  'health',
  'reflection',
  'migration',
  'inspection',
  'cluster',
]
const HEADER = 'Generated from the .proto files by `pnpm schema`'

/** Returns the package-relative path and content of each generated file. */
export async function generate() {
  const root = readSchema()
  const files = {
    'src/generated/wire.ts': typesOf(root, HEADER),
    'src/generated/tables.ts': tablesOf(root, HEADER),
    'src/generated/codecs.js': await codecsOf(root),
  }
  return Promise.all(
    Object.entries(files).map(async ([path, text]) => [path, await formatted(path, text)]),
  )
}

async function formatted(path, text) {
  const { code, errors } = await format(path, text, STYLE)
  if (errors.length > 0) throw new Error(`${path}: ${errors[0].message}`)
  return code
}

function readSchema() {
  const root = new protobuf.Root()
  for (const file of FILES) {
    const source = readFileSync(join(PACKAGE, `proto/${file}.proto`), 'utf8')
    const options = { keepCase: true, alternateCommentMode: true }
    protobuf.parse(source, root, options)
    // Older clients use the v1alpha reflection service.
    if (file === 'reflection')
      protobuf.parse(source.replace('reflection.v1', '$&alpha'), root, options)
  }
  return root.resolveAll()
}

/** pbjs writes only the encoders and decoders, because `types.js` writes the types. */
const PBJS_OPTIONS =
  '--target static-module --wrap esm --lint= --keep-case --null-semantics ' +
  '--no-create --no-verify --no-convert --no-delimited --no-typeurl --no-service --no-comments'

async function codecsOf(root) {
  const folder = mkdtempSync(join(tmpdir(), 'coracle-schema-'))
  try {
    const file = join(folder, 'schema.json')
    writeFileSync(file, JSON.stringify(root.toJSON()))
    const generated = await promisify(pbjs.main)([...PBJS_OPTIONS.split(' '), file])
    // By default, pbjs registers codecs in a global protobufjs root. Use a private `$root` so that
    // multiple versions of this package do not overwrite each other's codecs.
    const code = generated.replace(/(?<=const \$root = ).*/, '{};')
    const byName = messagesIn(root).map(({ fullName }) => {
      const name = fullName.slice(1)
      return `  '${name}': ${name},\n`
    })
    return `// ${HEADER}.\n${code.trim()}\n\nexport const codecs = {\n${byName.join('')}};\n`
  } finally {
    rmSync(folder, { recursive: true })
  }
}

if (process.argv[1] === fileURLToPath(import.meta.url))
  for (const [path, text] of await generate()) writeFileSync(join(PACKAGE, path), text)
