/** What a shell or a dotenv reader replaces in a value of `.env`. */

/** The text after an operator such as `:-` can neither end the quotes nor run a command. */
const operand = /(?:[^{}()"'`$\\\n]|\$[A-Za-z_]|\$\{\w+\})*/.source

/** A variable, a command, or the home folder. */
export const expansion = new RegExp(
  String.raw`\$\w+|\$\{\w+(?:(?::?[-+?=]|[%#])${operand})?\}|\$\([^()"\\\n]*\)|^~(?=[/ ]|$)`,
  'g',
)

/** Returns what would be expanded if nothing in the text were quoted. */
export const expansionsIn = (text: string): readonly string[] => [...new Set(text.match(expansion))]

/** `source` is a value as it stands in its line, with its quotes. */
export const expandedIn = (source: string): readonly string[] =>
  source.startsWith("'") ? [] : expansionsIn(source.replace(/\\[^]/g, '\\'))

/** Says whether a shell would also compute something that is no {@link expansion}, such as `$((A + 1))`. */
export const hasOtherShellCode = (text: string): boolean =>
  /\$[({]|`/.test(text.replace(/\\[^]/g, ' ').replace(expansion, ' '))
