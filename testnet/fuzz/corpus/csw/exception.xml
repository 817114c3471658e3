<ows:ExceptionReport xmlns:ows="http://www.opengis.net/ows"><ows:Exception exceptionCode="NoApplicableCode"><ows:ExceptionText>No index</ows:ExceptionText></ows:Exception></ows:ExceptionReport>
