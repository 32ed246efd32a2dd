import { randomUUID } from 'node:crypto'
import { join } from 'node:path'
import { DatabaseSync } from '@photostructure/sqlite'
import { expect, test } from 'vitest'
import { findImportWarnings } from '../src/import-warnings.ts'
import { databaseDirectory } from './directory.ts'

const directory = databaseDirectory()

function warningsFor(schema: string): string[] {
  const path = join(directory, `${randomUUID()}.db`)
  using db = new DatabaseSync(path)
  db.exec(`CREATE TABLE empty (at); ${schema}`)
  return findImportWarnings(path)
}

test.each([
  ["CREATE TABLE t (a DEFAULT (datetime('now', 'localtime')))", /default of t.a .*time zone/],
  ['CREATE TABLE t (a DEFAULT (sqlite_version()))', /default of t.a .*sqlite_version/],
  ["CREATE TABLE t (a DEFAULT (date('now'))); CREATE INDEX i ON t (date(a))", /t.a .*an index/],
  ["CREATE VIEW v AS SELECT date(at, 'localtime') FROM empty", /view v .*localtime/],
  ['CREATE VIEW v AS SELECT changes() FROM empty', /view v .*changes/],
  [
    'CREATE VIEW v AS WITH RECURSIVE r(n) AS (SELECT 1 UNION SELECT n + 1 FROM r) SELECT n FROM r',
    /view v .*not authorized/,
  ],
])('the import warns about %s', (schema, warning) => {
  expect(warningsFor(schema)).toEqual([expect.stringMatching(warning)])
})

test('the import does not warn about defaults and views that work', () => {
  const warnings = warningsFor(`
    CREATE TABLE t (a DEFAULT (datetime('now')), b DEFAULT (random()), c DEFAULT CURRENT_DATE,
      d DEFAULT 'changes()', e DEFAULT word, f DEFAULT "(none)", g DEFAULT [(none)]);
    CREATE VIRTUAL TABLE search USING fts5(text);
    CREATE VIEW "a b" AS SELECT date(a, '+1 day'), random() FROM t, search;
    CREATE VIEW zones AS SELECT 'utc'`)
  expect(warnings).toEqual([])
})
