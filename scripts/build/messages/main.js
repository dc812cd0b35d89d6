/**
 * Derives the types and codecs of the API from the .proto files. wire.js runs this in the folder of those files, with
 * the output folder and their names as arguments.
 */
import { writeFileSync } from 'node:fs'
import path from 'node:path'
import { readProtos } from './read-protos.js'
import { codecsText } from './write-codecs.js'
import { typesText } from './write-types.js'

const [folder, ...files] = process.argv.slice(2)
const note = '// Made from proto/ by scripts/build/messages/.\n'

const protos = readProtos(process.cwd(), files)
writeFileSync(path.join(folder, 'messages.ts'), note + typesText(protos))
writeFileSync(path.join(folder, 'codecs.ts'), note + codecsText(protos))
