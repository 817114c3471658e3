-- Further questions, one on each line, that testnet/interop/test_sql.py compares with DuckDB.
SELECT count(*), count(avtal), count(DISTINCT avtal), min(datum), max(belopp) FROM ledger
SELECT year(datum), quarter(datum), sum(belopp) FROM ledger GROUP BY ALL ORDER BY 1, 2
SELECT extract(month FROM datum) AS m, avg(belopp) FROM ledger GROUP BY m ORDER BY m
SELECT CAST(date_trunc('month', datum) AS DATE) AS m, sum(sum(belopp)) OVER (ORDER BY CAST(date_trunc('month', datum) AS DATE)) FROM ledger GROUP BY 1 ORDER BY 1
WITH y AS (SELECT kopare, year(datum) AS år, sum(belopp) AS kr FROM ledger GROUP BY 1, 2) SELECT kopare, år, kr / lag(kr) OVER (PARTITION BY kopare ORDER BY år) FROM y ORDER BY 1, 2
SELECT kopare, count(avtal) / count(*) FROM ledger GROUP BY 1 ORDER BY 1
SELECT kopare, round(100 * sum(belopp) / sum(sum(belopp)) OVER (), 1) FROM ledger GROUP BY 1 ORDER BY 1
SELECT kopare, sum(belopp) FILTER (WHERE belopp < 0), count(*) FILTER (WHERE avtal IS NULL) FROM ledger GROUP BY 1 ORDER BY 1
SELECT sum(belopp * 1.25), sum(belopp / 1.25), sum(belopp) / 3 * 0.5, sum(abs(belopp)) / 1e6 FROM ledger
SELECT DISTINCT leverantor FROM ledger LEFT JOIN suppliers ON orgnr = leverantor_id WHERE orgnr IS NULL ORDER BY 1
SELECT count(*) FROM ledger WHERE leverantor_id NOT IN (SELECT orgnr FROM suppliers WHERE bransch = 'Bygg')
SELECT DISTINCT kommun FROM population p WHERE NOT EXISTS (SELECT 1 FROM ledger WHERE kommun_id = p.kommunkod)
SELECT kopare, count(*) FROM ledger l WHERE belopp > 5 * (SELECT avg(belopp) FROM ledger WHERE kopare = l.kopare) GROUP BY 1 ORDER BY 1
SELECT count(*) FROM ledger WHERE belopp > (SELECT avg(belopp) FROM ledger)
SELECT leverantor FROM ledger WHERE year(datum) = 2025 EXCEPT SELECT leverantor FROM ledger WHERE year(datum) = 2024 ORDER BY 1
SELECT leverantor FROM ledger WHERE kopare LIKE 'Prov%' INTERSECT SELECT leverantor FROM ledger WHERE kopare ILIKE 'TEST%' ORDER BY 1
SELECT 'in', sum(belopp) FROM ledger WHERE belopp < 0 UNION ALL SELECT 'ut', sum(belopp) FROM ledger WHERE belopp >= 0 ORDER BY 1
SELECT kopare, forvaltning, sum(belopp) FROM ledger GROUP BY ROLLUP (kopare, forvaltning) ORDER BY 1, 2
SELECT CASE WHEN belopp < 1000 THEN 'liten' WHEN belopp < 10000.50 THEN 'mellan' ELSE 'stor' END AS storlek, count(*) FROM ledger GROUP BY storlek ORDER BY 1
SELECT kopare, fakturanummer, belopp FROM ledger QUALIFY rank() OVER (PARTITION BY kopare ORDER BY belopp DESC) = 1 ORDER BY 1, 2
SELECT avtal, count(*) FROM ledger GROUP BY 1 ORDER BY 1 DESC
SELECT coalesce(avtal, 'inget') || '/' || upper(left(kopare, 4)), count(*) FROM ledger WHERE avtal IS DISTINCT FROM 'KS-1' GROUP BY 1 ORDER BY 1
SELECT count(*) FROM ledger WHERE avtal <> 'KS-1' AND (forvaltning IN ('Skola', 'Vård', 'Öl', 'x') OR belopp > 50000)
SELECT stddev(belopp), percentile_cont(0.25) WITHIN GROUP (ORDER BY CAST(belopp AS DOUBLE)) FROM ledger
SELECT median(invanare), avg(invanare), max(invanare) / min(invanare) FROM population
SELECT count(*), sum(belopp) FROM ledger WHERE datum >= '2025-03-01' AND datum < DATE '2025-03-01' + INTERVAL '2 months'
SELECT kopare, max(datum) - min(datum), count(*) FILTER (WHERE extract(dow FROM datum) IN (0, 6)) FROM ledger GROUP BY 1 ORDER BY 1
SELECT count(*) FROM ledger a JOIN ledger b ON a.leverantor = b.leverantor AND a.datum = b.datum AND a.fakturanummer < b.fakturanummer
SELECT kommun, ar, sum(belopp) / invanare AS kr FROM ledger JOIN suppliers ON orgnr = leverantor_id JOIN population ON kommunkod = kommun_id AND ar = year(datum) WHERE bransch = 'Konsult' GROUP BY kommun, ar, invanare ORDER BY kr DESC
SELECT a.kommun, b.kommun FROM population a, population b WHERE a.ar = 2025 AND b.ar = 2025 AND a.invanare BETWEEN b.invanare + 1 AND 2 * b.invanare ORDER BY 1, 2
select L.Fakturanummer, "belopp", DATUM from LEDGER l order by Belopp desc, 1 limit 5 offset 3;
SELECT sum(belopp), count(*), true FROM ledger WHERE kopare = 'Ingenstans'
SELECT kommun, count(belopp) FROM population LEFT JOIN ledger ON kommunkod = kommun_id WHERE ar = '2025' GROUP BY 1 HAVING count(*) / 2 > 0.4 ORDER BY 1
SELECT floor(belopp / 25000) AS klass, count(*) FROM ledger GROUP BY floor(belopp / 25000) ORDER BY 1
