// Uses the types from openapi-typescript. test_clients.py checks them with tsc, and runs this.
import assert from "node:assert/strict";
import createClient from "openapi-fetch";
import type { paths } from "./api.js";

const [baseUrl, token, id] = process.argv.slice(2);
const client = createClient<paths, "application/json">({
  baseUrl,
  headers: { Authorization: `Bearer ${token}` },
  querySerializer: { object: { style: "form", explode: true } },
});
const path = { id };

const uploaded = await client.POST("/api/v1/datasets/{id}/files", {
  params: { path, query: { name: "djup.csv" } },
  body: "plats,djup\nViken,1\nUdden,2\nNäset,3\nHolmen,4\n",
  bodySerializer: (body) => body,
  headers: { "Content-Type": "application/octet-stream" },
});
assert.ok(uploaded.data?.is_new);

const found = await client.GET("/api/v1/datasets", { params: { query: { q: "Prov", sort: "id" } } });
assert.ok(found.data?.datasets.some((dataset) => dataset.id === id));

const query = { filters: { djup__greater: "2" }, _sort_desc: "djup", _limit: 2 };
const first = (await client.GET("/api/v1/datasets/{id}/rows", { params: { path, query } })).data!;
const second = await client.GET("/api/v1/datasets/{id}/rows", {
  params: { path, query: { ...query, _after: 2, _edition: first.edition, _version: first.version } },
});
const places = [...first.rows, ...second.data!.rows].map((row) => row.plats);
assert.deepEqual(places, ["Holmen", "Näset", "Udden"]);

const sum = await client.POST("/api/v1/sql", {
  body: { sql: "SELECT sum(djup) FROM t", tables: { t: { dataset: id } } },
});
assert.equal(sum.data?.rows[0][0], 10);

const parquet = await createClient<paths>({ baseUrl }).GET("/api/v1/datasets/{id}/rows.parquet", {
  params: { path },
  parseAs: "arrayBuffer",
});
assert.equal(new TextDecoder().decode(parquet.data!.slice(0, 4)), "PAR1");
