<csw:GetRecordsResponse xmlns:csw="http://www.opengis.net/cat/csw/2.0.2" xmlns:rdf="http://www.w3.org/1999/02/22-rdf-syntax-ns#" xmlns:dcat="http://www.w3.org/ns/dcat#">
<csw:SearchResults numberOfRecordsMatched="2">
<rdf:RDF><dcat:Dataset rdf:about="https://aby.example/1"/></rdf:RDF>
<dcat:Dataset rdf:about="https://aby.example/2"/>
</csw:SearchResults>
</csw:GetRecordsResponse>
